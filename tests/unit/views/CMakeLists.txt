kadenza_test(views_pure_test SANITIZED
  SOURCES multipart_test.cpp openapi_test.cpp range_test.cpp subsonic_parser_test.cpp text_test.cpp
          ../../fuzz/views/views_subsonic_fuzz.cpp
  LINK kadenza_views kadenza_views_subsonic_requests)
set_source_files_properties(../../fuzz/views/views_subsonic_fuzz.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
kadenza_test(views_test
  THREADED admission_test.cpp audio_test.cpp network_test.cpp protocol_test.cpp rest_test.cpp site_test.cpp upload_test.cpp visitors_test.cpp
           large_lists_test.cpp
  LINK kadenza_views kadenza_services_accounts kadenza_services_listeners)
target_compile_definitions(views_pure_test PRIVATE KADENZA_OPENAPI="${CMAKE_SOURCE_DIR}/docs/openapi.yaml"
                           KADENZA_VIEWS="${CMAKE_SOURCE_DIR}/src/views")
