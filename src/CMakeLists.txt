# Debian's SQLiteCpp links SQLite by a target name that CMake has deprecated. Only Debian can act on the warning.
find_package(SQLite3 REQUIRED)
set_property(TARGET SQLite::SQLite3 PROPERTY DEPRECATION)
find_package(SQLiteCpp REQUIRED)

# Ninja starts units in this order. The largest come first, so that no core ends the build alone.
add_subdirectory(interface)
add_subdirectory(views)
add_subdirectory(operations)
add_subdirectory(app)
add_subdirectory(middleware)
add_subdirectory(distributed)
add_subdirectory(services)
add_subdirectory(net)
add_subdirectory(rules)
add_subdirectory(core)
