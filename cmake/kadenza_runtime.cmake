# Where GCC is not the system's own, the system's C++ runtime is too old for the programs. They then bring the compiler's along, in
# lib/kadenza beside bin/, in the build folder as in an installation (docs/design/decisions/build.md).

# Sets `result` to the real path of a library of the compiler.
function(kadenza_compiler_library name result)
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} ${KADENZA_GCC_OPTION} -print-file-name=${name}
    OUTPUT_VARIABLE path OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${path} path)
  set(${result} ${path} PARENT_SCOPE)
endfunction()

kadenza_compiler_library(libstdc++.so runtime)
if(runtime MATCHES "^(/usr)?/lib" OR NOT runtime MATCHES "\\.so\\.")
  return()
endif()

file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/lib/kadenza)
foreach(name libstdc++.so.6 libgcc_s.so.1)
  kadenza_compiler_library(${name} path)
  # Its search path is relative to the compiler's folder. Here it could name one that others may write to, such as /tmp.
  set(copy ${CMAKE_BINARY_DIR}/CMakeFiles/${name})
  file(COPY_FILE ${path} ${copy})
  file(RPATH_REMOVE FILE ${copy})
  file(COPY_FILE ${copy} ${CMAKE_BINARY_DIR}/lib/kadenza/${name} ONLY_IF_DIFFERENT)
  install(FILES ${CMAKE_BINARY_DIR}/lib/kadenza/${name} DESTINATION lib/kadenza)
endforeach()
# The loader ignores $ORIGIN for a program with file capabilities, as after `setcap`.
set(CMAKE_INSTALL_RPATH $ORIGIN/../lib/kadenza /usr/lib/kadenza ${CMAKE_INSTALL_PREFIX}/lib/kadenza)
# scripts/package may take the programs from the build folder.
set(CMAKE_BUILD_WITH_INSTALL_RPATH ON)

if(KADENZA_SANITIZE AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  kadenza_compiler_library(libasan.so path)
  cmake_path(GET path PARENT_PATH folder)
  list(APPEND CMAKE_INSTALL_RPATH ${folder})
endif()
