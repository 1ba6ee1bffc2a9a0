pkg_check_modules(ICU REQUIRED IMPORTED_TARGET icu-uc)
pkg_check_modules(LIBARCHIVE REQUIRED IMPORTED_TARGET libarchive)

# The parsers of requests: pure, and a library so that their fuzzer needs no server.
kadenza_library(kadenza_views_subsonic_requests HOT
  SOURCES credentials.cpp ids.cpp parameters.cpp search_query.cpp
  LINK kadenza_views_requests)

kadenza_library(kadenza_views_subsonic HOT
  SOURCES
    annotations.cpp archive.cpp authentication.cpp browsing.cpp call.cpp catalogue.cpp document.cpp entities.cpp jukebox.cpp
    lists.cpp lyrics.cpp media.cpp music_folders.cpp playlists.cpp queue.cpp search.cpp serve.cpp sharing.cpp system.cpp transcode_decision.cpp
    unsupported.cpp zip_stream.cpp
  LINK kadenza_views kadenza_views_subsonic_requests PkgConfig::ICU PkgConfig::LIBARCHIVE)
# dispatch() calls serve(), which uses the handlers of the REST API. CMake repeats static libraries that form a cycle.
target_link_libraries(kadenza_views PRIVATE kadenza_views_subsonic)
