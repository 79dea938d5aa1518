# The library drover-merge-image: a tar archive of drover-merge (apps/merge/main.cc), between the
# symbols droverMergeImage and droverMergeImageEnd.
#
# The program runs in a container that has no libraries, so it is linked statically. It does not use
# drover-flags, because it has no sanitizers in any preset.
add_executable(drover-merge apps/merge/main.cc apps/merge/merge.cc apps/merge/volume_directory.cc
                            docker/file_tree.cc)
set_target_properties(drover-merge PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(drover-merge PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(drover-merge PRIVATE _FORTIFY_SOURCE=2)
target_compile_options(drover-merge PRIVATE -Os -g0 -fstack-protector-strong -Wall -Wextra
                                            $<$<BOOL:${DROVER_WERROR}>:-Werror>
                                            $<$<CXX_COMPILER_ID:GNU>:-Wno-restrict>)
target_link_libraries(drover-merge PRIVATE sodium)
target_link_options(drover-merge PRIVATE -static -s -Wl,--gc-sections)

set(archive ${CMAKE_CURRENT_BINARY_DIR}/merge.tar.gz)
add_custom_command(OUTPUT ${archive} DEPENDS drover-merge
                   COMMAND tar --create --gzip --file ${archive} --owner=0 --group=0 --mode=755
                               --mtime=@0 drover-merge)

set(source ${CMAKE_CURRENT_BINARY_DIR}/merge_image.c)
file(CONFIGURE OUTPUT ${source} CONTENT [[
__asm__(".pushsection .rodata\n"
        ".globl droverMergeImage, droverMergeImageEnd\n"
        "droverMergeImage: .incbin \"@archive@\"\n"
        "droverMergeImageEnd:\n"
        ".popsection");
]] @ONLY)
set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS ${archive})
add_library(drover-merge-image STATIC ${source})
# A compiler cache does not see the file that .incbin reads.
set_target_properties(drover-merge-image PROPERTIES UNITY_BUILD OFF C_COMPILER_LAUNCHER "")
