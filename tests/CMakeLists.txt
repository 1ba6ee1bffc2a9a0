find_package(GTest REQUIRED)

add_custom_target(kadenza_unit_tests)
# What the thread sanitizer builds.
add_custom_target(kadenza_thread_tests)

add_subdirectory(contract)
add_subdirectory(unit)
add_subdirectory(simulation)
