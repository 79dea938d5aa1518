# The library drover-merge-image: a tar archive of drover-merge (workloads/apps/merge/main.cc), between the
# symbols droverMergeImage and droverMergeImageEnd.
#
# The program runs in a container that has no libraries, so it is linked statically. It does not use
# drover-flags, because it has no sanitizers in any preset.
add_executable(drover-merge workloads/apps/merge/main.cc workloads/apps/merge/merge.cc
                            workloads/apps/merge/volume_directory.cc docker/file_tree.cc)
set_target_properties(drover-merge PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(drover-merge PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_definitions(drover-merge PRIVATE _FORTIFY_SOURCE=2)
target_compile_options(drover-merge PRIVATE -Os -g0 -fstack-protector-strong -Wall -Wextra
                                            $<$<BOOL:${DROVER_WERROR}>:-Werror>)
target_link_libraries(drover-merge PRIVATE sodium)
target_link_options(drover-merge PRIVATE -static -s -Wl,--gc-sections)

drover_embed_image(drover-merge droverMergeImage)
