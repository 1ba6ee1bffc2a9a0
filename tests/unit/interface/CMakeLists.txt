kadenza_test(interface_test
  SOURCES cluster_test.cpp command_line_test.cpp commands_test.cpp network_test.cpp rendering_test.cpp restore_target_test.cpp settings_test.cpp song_file_test.cpp
          sudo_advice_test.cpp upload_test.cpp
  LINK kadenza_interface)
target_include_directories(interface_test PRIVATE ${PROJECT_SOURCE_DIR}/tests)
target_compile_definitions(interface_test PRIVATE KADENZA_UPLOAD_NAMES="${CMAKE_CURRENT_SOURCE_DIR}/upload_names.json")
