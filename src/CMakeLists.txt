# Ninja starts units in this order. The largest come first, so that no core ends the build alone.
add_subdirectory(interface)
add_subdirectory(views)
add_subdirectory(app)
add_subdirectory(middleware)
add_subdirectory(distributed)
add_subdirectory(services)
add_subdirectory(rules)
add_subdirectory(core)
