# drover_precompile(TARGET) makes the target use a shared precompiled header, if DROVER_PRECOMPILE
# is on. The header has only libraries, so no change to the project invalidates it.
# drover_precompile(TARGET FAST) also optimizes the target for speed in a release build.

# A header is valid only for the flags that it was built with.
function(add_precompiled_header target)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/generated/precompiled.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(${target} OBJECT ${source})
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  target_include_directories(${target} SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
  target_link_libraries(${target} PRIVATE drover-flags)
  target_compile_options(${target} PRIVATE ${ARGN})
  target_precompile_headers(${target} PRIVATE
    <algorithm> <array> <charconv> <chrono> <coroutine> <deque> <filesystem> <fstream> <functional>
    <list> <map> <memory> <optional> <random> <set> <span> <sstream> <stdexcept> <string>
    <string_view> <tuple> <unordered_map> <unordered_set> <utility> <vector>
    <rapidjson/document.h> <rapidjson/stringbuffer.h> <rapidjson/writer.h>)
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    # ccache needs a header that does not record when it was built.
    target_compile_options(${target} PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
  endif()
endfunction()

if(DROVER_PRECOMPILE)
  # Some libraries add -pthread.
  target_compile_options(drover-flags INTERFACE -pthread)
  add_precompiled_header(drover-precompiled)
  if(CMAKE_BUILD_TYPE STREQUAL Release)
    add_precompiled_header(drover-precompiled-fast -O2)
  endif()
endif()

function(drover_precompile target)
  set(header drover-precompiled)
  if(FAST IN_LIST ARGN AND CMAKE_BUILD_TYPE STREQUAL Release)
    target_compile_options(${target} PRIVATE -O2)
    set(header drover-precompiled-fast)
  endif()
  if(DROVER_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM ${header})
  endif()
endfunction()
