pkg_check_modules(TAGLIB REQUIRED IMPORTED_TARGET taglib)
pkg_check_modules(FFMPEG REQUIRED IMPORTED_TARGET libavformat libavcodec libavutil libswresample libswscale)
pkg_check_modules(EBUR128 REQUIRED IMPORTED_TARGET libebur128)
pkg_check_modules(SECCOMP REQUIRED IMPORTED_TARGET libseccomp)

kadenza_library(kadenza_services_media_sandbox
  SOURCES sandbox.cpp
  LINK kadenza_core fmt PkgConfig::SECCOMP)

kadenza_library(kadenza_services_media_jobs
  SOURCES
    analyse.cpp audio_file.cpp av_input.cpp codecs.cpp container.cpp cover.cpp cut.cpp decoder.cpp file_end.cpp file_source.cpp libraries.cpp
    flac_checksum.cpp orientation.cpp peak.cpp probe.cpp resize.cpp seek_table.cpp sound.cpp stated_audio.cpp synced_lyrics.cpp tag_lists.cpp tag_map.cpp tag_stream.cpp tags.cpp waveform.cpp
  LINK kadenza_core fmt PkgConfig::TAGLIB PkgConfig::FFMPEG PkgConfig::EBUR128)

kadenza_library(kadenza_services_media_transcode
  SOURCES encoder.cpp transcode.cpp
  LINK kadenza_services_media_jobs kadenza_core fmt PkgConfig::FFMPEG)

add_executable(kadenza-media main.cpp supervisor.cpp worker.cpp)
target_link_libraries(kadenza-media PRIVATE
  kadenza_services_media_messages kadenza_services_media_jobs kadenza_services_media_sandbox kadenza_services_media_transcode)
kadenza_use_tier(kadenza-media default)
# Whatever is linked without need would be mapped and copied with every fork.
target_link_options(kadenza-media PRIVATE -Wl,--as-needed)
install(TARGETS kadenza-media DESTINATION bin)
