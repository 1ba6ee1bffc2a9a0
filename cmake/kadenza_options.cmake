# How everything is compiled: language, warnings, sanitizers, linker, compiler cache.

option(KADENZA_TESTS "Add the tests, if GoogleTest is installed" ON)
option(KADENZA_PLANTED_BUGS "Faults that kadenza-sim can switch on (docs/design/simulation.md)" OFF)
option(KADENZA_SHARED_UNITS "Compile small libraries together" OFF)
option(KADENZA_FUZZ "Build the fuzzers (clang only)" OFF)
set(KADENZA_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize: 'address,undefined' or 'thread'")

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
# There are no modules, and a file that is scanned for them cannot be part of a unity build.
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
set(CMAKE_RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)

find_program(CCACHE ccache)
if(CCACHE)
  # ccache does not recognise GCC behind a wrapper named c++. It then shares no precompiled header among checkouts, and so
  # no object either.
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(compiler_type CCACHE_COMPILERTYPE=gcc)
  endif()
  # GCC stores time stamps in precompiled headers, hence the sloppiness; without the base folder another
  # checkout of the same source would find nothing. Which headers a file needs is taken from the compiler (DEPEND):
  # preprocessing each file for it beforehand took 40 % of the time of compiling a header alone.
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env ${compiler_type}
    CCACHE_SLOPPINESS=pch_defines,time_macros,include_file_mtime,include_file_ctime
    CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1 ${CCACHE})
  add_compile_options($<$<CXX_COMPILER_ID:GNU>:-fpch-preprocess>)
endif()

# The files of a library are compiled together, which saves a third of the time and more: it goes to headers that they share.
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # Every file but the first is an "included" one, whose anonymous namespaces GCC then takes for a header's.
  add_compile_options(-Wno-subobject-linkage)
endif()

# GCC's garbage collector takes up to a tenth of its time. Where every job of scripts/build can have 3 GB, it waits for a heap of
# 1.8 GB, which is twice the parameter, instead of 256 MB.
cmake_host_system_information(RESULT memory_mb QUERY TOTAL_PHYSICAL_MEMORY)
cmake_host_system_information(RESULT cores QUERY NUMBER_OF_LOGICAL_CORES)
math(EXPR mb_per_job "${memory_mb} / (${cores} + 1)")
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU AND mb_per_job GREATER 3000)
  add_compile_options(--param=ggc-min-heapsize=900000)
endif()

find_program(MOLD mold)
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  # For the Cortex-A53 (Raspberry Pi 3 and Zero 2). Debian's GCC has these by default, and conda-forge's does not. Part of the work is the
  # linker's, and mold ignores the request.
  set(errata -mfix-cortex-a53-835769 -mfix-cortex-a53-843419)
  add_compile_options("$<$<CXX_COMPILER_ID:GNU>:${errata}>")
  add_link_options("$<$<CXX_COMPILER_ID:GNU>:${errata}>")
elseif(MOLD AND NOT CMAKE_CROSSCOMPILING)
  set(CMAKE_LINKER_TYPE MOLD)
endif()

add_compile_options(-Wall -Wextra -Wpedantic -Wshadow -Wnon-virtual-dtor -Woverloaded-virtual -Wimplicit-fallthrough -Wno-missing-field-initializers)
# Only with the compilers that CI uses: a warning of another one must not stop somebody's installation.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64 AND "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}" MATCHES "^(GNU 16\\.2|Clang 22)\\.")
  set(CMAKE_COMPILE_WARNING_AS_ERROR ON)
endif()
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # False alarms inside std::optional.
  add_compile_options(-Wno-maybe-uninitialized)
endif()

if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # By itself Clang takes the standard library of the system's GCC, which may be older than the one on the PATH.
  execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
  cmake_path(GET libgcc PARENT_PATH gcc_folder)
  set(KADENZA_GCC_OPTION --gcc-install-dir=${gcc_folder})
  add_compile_options(${KADENZA_GCC_OPTION})
  add_link_options(${KADENZA_GCC_OPTION})
endif()

if(KADENZA_SANITIZE)
  add_compile_options(-fsanitize=${KADENZA_SANITIZE} -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${KADENZA_SANITIZE})
  # The sanitizers' data has millions of addresses: relocating them takes a process most of its start.
  if(KADENZA_SANITIZE MATCHES "address")
    add_link_options(-no-pie)
    # At every access to memory, and a third of the time of compiling; the address sanitizer sees what they would find.
    add_compile_options(-fno-sanitize=null,alignment,object-size,pointer-overflow)
    # Of variables on the stack, used after their block has ended: a quarter of the time of compiling. Clang looks for it, for the fuzzers.
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
      add_compile_options(-fno-sanitize-address-use-after-scope)
    endif()
  endif()
  if(KADENZA_SANITIZE STREQUAL thread)
    add_compile_options(-Wno-tsan)
  endif()
endif()

# conda-forge's GCC is configured for glibc 2.17, where timed waits follow the wall clock and stall when that is set back.
add_compile_definitions(_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1)

# Frames of coroutines come from malloc: Asio's own store has no room for those over 1 KB and drops another for each, and
# AddressSanitizer would not see that one is used after its end.
add_compile_definitions(
  BOOST_ASIO_DISABLE_AWAITABLE_FRAME_RECYCLING
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_BEAST_SEPARATE_COMPILATION
  BOOST_ASIO_NO_DEPRECATED BOOST_ALLOW_DEPRECATED_HEADERS)
include_directories(${CMAKE_SOURCE_DIR}/src)
