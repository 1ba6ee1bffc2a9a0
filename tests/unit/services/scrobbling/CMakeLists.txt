kadenza_test(scrobbling_test SOURCES scrobbling_test.cpp
  LINK kadenza_services_scrobbling kadenza_services_listeners)
target_include_directories(scrobbling_test PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests)
