# The library drover-shipped-files: contrib/catalog and contrib/rancher-compose as droverShippedFiles.
# Each file is its path below contrib and its text, both ended by a zero byte. An empty path ends the list.
file(GLOB_RECURSE shipped CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/contrib contrib/catalog/*)
list(APPEND shipped rancher-compose)
set(entries "")
foreach(path ${shipped})
  string(APPEND entries
         "        \".asciz \\\"${path}\\\"\\n.incbin \\\"${CMAKE_CURRENT_SOURCE_DIR}/contrib/${path}\\\"\\n.byte 0\\n\"\n")
endforeach()

set(source ${CMAKE_CURRENT_BINARY_DIR}/shipped_files.c)
file(CONFIGURE OUTPUT ${source} CONTENT [[
__asm__(".pushsection .rodata\n"
        ".globl droverShippedFiles\n"
        "droverShippedFiles:\n"
@entries@        ".byte 0\n"
        ".popsection");
]] @ONLY)
list(TRANSFORM shipped PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/contrib/)
set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS "${shipped}")
add_library(drover-shipped-files STATIC ${source})
set_target_properties(drover-shipped-files PROPERTIES UNITY_BUILD OFF)
