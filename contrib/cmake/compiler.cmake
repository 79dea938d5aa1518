# Checks the compiler's version, and sets what all targets need to build with it.
#
# Sets DROVER_RUNTIME to the files of the C++ runtime if they are not the system's.

# GCC 15 never destroys a structured binding in a coroutine. zig brings its own Clang for macOS.
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  set(oldest 16)
elseif(NOT APPLE)
  set(oldest 22)
else()
  set(oldest 0)
endif()
if(CMAKE_CXX_COMPILER_VERSION VERSION_LESS oldest)
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} has version ${CMAKE_CXX_COMPILER_VERSION}, and drover needs "
                      "${oldest} or later. See contrib/install-toolchain --help, and then run cmake with --fresh.")
endif()

# With an unsigned char, an arm64 node would accept text that the other nodes reject.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  add_compile_options(-fsigned-char)
endif()

# Debian 12's RapidJSON has an ill-formed assignment operator, which nothing instantiates. GCC can
# ignore it. Clang cannot, so it gets a copy of the headers in which the operator is deleted.
set(ill_formed "{ s = rhs.s; length = rhs.length; }")
find_path(RAPIDJSON_HEADERS rapidjson/document.h HINTS ${RapidJSON_INCLUDE_DIRS} REQUIRED)
file(READ ${RAPIDJSON_HEADERS}/rapidjson/document.h document)
string(REPLACE "${ill_formed}" "= delete;" corrected "${document}")
if(NOT corrected STREQUAL document)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-Wno-template-body>)
  else()
    set(copy ${CMAKE_CURRENT_BINARY_DIR}/rapidjson)
    file(COPY ${RAPIDJSON_HEADERS}/rapidjson DESTINATION ${copy} PATTERN document.h EXCLUDE)
    file(CONFIGURE OUTPUT ${copy}/rapidjson/document.h CONTENT "@corrected@" @ONLY)
    include_directories(SYSTEM ${copy})
  endif()
endif()

if(APPLE OR CMAKE_CROSSCOMPILING)
  return()
endif()

# gcc_file(VARIABLE NAME): the path of a file that belongs to GCC.
function(gcc_file variable name)
  set(gcc ${CMAKE_CXX_COMPILER})
  if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    set(gcc g++)
  endif()
  execute_process(COMMAND ${gcc} -print-file-name=${name} OUTPUT_VARIABLE path
                  OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
  file(REAL_PATH ${path} path)
  set(${variable} ${path} PARENT_SCOPE)
endfunction()

gcc_file(libstdcxx libstdc++.so.6)
cmake_path(GET libstdcxx PARENT_PATH runtime_directory)
if(NOT runtime_directory MATCHES "^(/usr)?/lib(64|/${CMAKE_LIBRARY_ARCHITECTURE})?$")
  set(DROVER_RUNTIME ${runtime_directory}/libstdc++.so.6 ${runtime_directory}/libgcc_s.so.1)
  set(CMAKE_BUILD_RPATH ${runtime_directory})
endif()

# Clang would take the standard library of the system's GCC.
if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  gcc_file(libgcc libgcc.a)
  cmake_path(GET libgcc PARENT_PATH gcc_directory)
  add_compile_options(--gcc-install-dir=${gcc_directory})
  add_link_options(--gcc-install-dir=${gcc_directory})
  link_directories(${runtime_directory})
endif()
