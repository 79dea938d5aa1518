# drover_precompile(TARGET) makes the target use one shared precompiled header, if DROVER_PRECOMPILE
# is on. The header has only libraries, so no change to the project invalidates it.
if(DROVER_PRECOMPILE)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/generated/precompiled.cc)
  file(CONFIGURE OUTPUT ${source} CONTENT "")
  add_library(drover-precompiled OBJECT ${source})
  set_target_properties(drover-precompiled PROPERTIES UNITY_BUILD OFF)
  target_include_directories(drover-precompiled SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
  target_link_libraries(drover-precompiled PRIVATE drover-flags)
  target_precompile_headers(drover-precompiled PRIVATE
    <algorithm> <array> <charconv> <chrono> <coroutine> <deque> <filesystem> <fstream> <functional>
    <list> <map> <memory> <optional> <random> <set> <span> <sstream> <stdexcept> <string>
    <string_view> <tuple> <unordered_map> <unordered_set> <utility> <vector>
    <rapidjson/document.h> <rapidjson/stringbuffer.h> <rapidjson/writer.h>)
  # Some libraries add -pthread, and the header is valid only for the flags that it was built with.
  target_compile_options(drover-flags INTERFACE -pthread)
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang)
    # ccache needs a header that does not record when it was built.
    target_compile_options(drover-precompiled PRIVATE "SHELL:-Xclang -fno-pch-timestamp")
  endif()
endif()

function(drover_precompile target)
  if(DROVER_PRECOMPILE)
    target_precompile_headers(${target} REUSE_FROM drover-precompiled)
  endif()
endfunction()
