pkg_check_modules(ICU REQUIRED IMPORTED_TARGET icu-uc)

kadenza_library(kadenza_views_subsonic PRECOMPILED_ASIO
  SOURCES
    annotations.cpp authentication.cpp browsing.cpp call.cpp catalogue.cpp document.cpp entities.cpp ids.cpp lists.cpp
    lyrics.cpp media.cpp playlists.cpp queue.cpp search.cpp serve.cpp sharing.cpp system.cpp transcode_decision.cpp
    unsupported.cpp
  LINK kadenza_views PkgConfig::ICU)
# dispatch() calls serve(), which uses the handlers of the REST API. CMake repeats static libraries that form a cycle.
target_link_libraries(kadenza_views PRIVATE kadenza_views_subsonic)
