kadenza_fuzzer(views_multipart_fuzz LINK kadenza_views_requests)
kadenza_fuzzer(views_range_fuzz LINK kadenza_views_requests)
kadenza_fuzzer(views_request_fuzz
  SOURCES views_request_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/views/json_writer.cpp ${CMAKE_SOURCE_DIR}/src/views/listening/session_json.cpp
  LINK kadenza_core_json kadenza_views_requests)
kadenza_fuzzer(views_subsonic_fuzz LINK kadenza_views_subsonic_requests)
kadenza_fuzzer(views_address_range_fuzz LINK kadenza_core)
