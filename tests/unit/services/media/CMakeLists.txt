# Real encoded, broken and hostile files, made once per build folder.
set(MEDIA_FIXTURES ${CMAKE_BINARY_DIR}/fixtures/media)
set(MEDIA_SCRIPT ${CMAKE_SOURCE_DIR}/tests/fixtures/make_media.py)
add_custom_command(
  OUTPUT ${MEDIA_FIXTURES}/made
  COMMAND /usr/bin/python3 ${MEDIA_SCRIPT} ${MEDIA_FIXTURES}
  COMMAND ${CMAKE_COMMAND} -E touch ${MEDIA_FIXTURES}/made
  DEPENDS ${MEDIA_SCRIPT}
  COMMENT "Making media for the tests")
add_custom_target(media_fixtures DEPENDS ${MEDIA_FIXTURES}/made)

add_executable(fake_media fake_media.cpp)
target_link_libraries(fake_media PRIVATE kadenza_services_media_messages)

kadenza_test(media_test SANITIZED
  SOURCES
    probe_test.cpp early_probe_test.cpp bad_input_test.cpp analyse_test.cpp resize_test.cpp service_test.cpp
    messages_test.cpp mutation_test.cpp peak_test.cpp
  LINK kadenza_services_media kadenza_services_media_jobs fmt)
kadenza_test_uses_media(media_test)
target_compile_definitions(media_test PRIVATE
  KADENZA_FAKE_MEDIA="$<TARGET_FILE:fake_media>" KADENZA_MEDIA_FIXTURES="${MEDIA_FIXTURES}")
add_dependencies(media_test fake_media media_fixtures)

kadenza_test(media_sandbox_test
  SOURCES sandbox_test.cpp
  LINK kadenza_services_media_sandbox seccomp)
