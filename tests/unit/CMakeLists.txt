# The largest and slowest come first, so that no core finishes alone.
add_subdirectory(distributed)
add_subdirectory(sim)
add_subdirectory(services)
add_subdirectory(interface)
add_subdirectory(operations)
add_subdirectory(views)
add_subdirectory(rules)
add_subdirectory(core)
