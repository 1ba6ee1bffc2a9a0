kadenza_tier(test "${KADENZA_TEST_FLAGS}" <gmock/gmock.h> <gtest/gtest.h>)
target_link_libraries(kadenza_tier_test PRIVATE GTest::gtest GTest::gmock)

add_custom_target(kadenza_unit_tests)
# What ./test sanitize builds.
add_custom_target(kadenza_sanitized_tests)
# What the thread sanitizer builds.
add_custom_target(kadenza_thread_tests)

add_subdirectory(contract)
add_subdirectory(unit)
add_subdirectory(simulation)
