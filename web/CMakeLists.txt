# The web player: built by Node.js, compressed, and compiled into the program. No Node.js at run time.

find_program(NODE node REQUIRED)
find_program(NPM npm REQUIRED)
execute_process(COMMAND ${NODE} --print process.versions.node
  OUTPUT_VARIABLE node_version OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
if(node_version VERSION_LESS 26)
  message(FATAL_ERROR "Kadenza needs Node.js 26 or newer, and ${NODE} is ${node_version}. "
    "Put a newer one on your PATH. Then delete ${CMAKE_BINARY_DIR} and try again.")
endif()

file(GLOB_RECURSE sources CONFIGURE_DEPENDS src/* public/* tools/* ${CMAKE_SOURCE_DIR}/po/*.po)
set(project_files
  ${CMAKE_CURRENT_SOURCE_DIR}/index.html ${CMAKE_CURRENT_SOURCE_DIR}/svelte.config.js
  ${CMAKE_CURRENT_SOURCE_DIR}/tsconfig.json ${CMAKE_CURRENT_SOURCE_DIR}/vite.config.ts)

# All build folders share web/node_modules.
set(installed ${CMAKE_CURRENT_BINARY_DIR}/installed)
add_custom_command(OUTPUT ${installed}
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/tools/install_packages
  COMMAND ${CMAKE_COMMAND} -E touch ${installed}
  DEPENDS package.json package-lock.json tools/install_packages
  COMMENT "Installing what the web player is built with")

set(embedded ${CMAKE_CURRENT_BINARY_DIR}/embedded.cpp)
add_custom_command(OUTPUT ${embedded}
  COMMAND ${NODE} node_modules/vite/bin/vite.js build --logLevel warn --emptyOutDir --outDir ${CMAKE_CURRENT_BINARY_DIR}/dist
  COMMAND ${NODE} tools/embed.mjs ${CMAKE_CURRENT_BINARY_DIR}/dist ${embedded}
  WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR}
  DEPENDS ${installed} ${sources} ${project_files}
  COMMENT "Building the web player")

add_library(kadenza_web STATIC ${embedded})
target_include_directories(kadenza_web PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
kadenza_use_tier(kadenza_web cold)
