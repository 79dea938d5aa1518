# The library drover-volume-program: the executable drover-volume (storage/replication/main.cc) between the
# symbols droverVolumeProgram and droverVolumeProgramEnd.
#
# The program runs in a container that has no libraries, so it is linked statically. It does not use
# drover-flags, because it is optimized and has no sanitizers in every preset.
file(GLOB sources CONFIGURE_DEPENDS storage/replication/*.cc)
add_executable(drover-volume ${sources})
set_target_properties(drover-volume PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(drover-volume PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_include_directories(drover-volume SYSTEM PRIVATE ${ZSTD_INCLUDE_DIRS} ${XXHASH_INCLUDE_DIRS})
target_compile_definitions(drover-volume PRIVATE _FORTIFY_SOURCE=2)
target_compile_options(drover-volume PRIVATE -O2 -g0 -fstack-protector-strong -Wall -Wextra
                                             $<$<BOOL:${DROVER_WERROR}>:-Werror>)
target_link_directories(drover-volume PRIVATE ${ZSTD_STATIC_LIBRARY_DIRS})
target_link_libraries(drover-volume PRIVATE ${ZSTD_STATIC_LIBRARIES})
target_link_options(drover-volume PRIVATE -static -s -Wl,--gc-sections)

drover_embed(drover-volume-program droverVolumeProgram ${CMAKE_CURRENT_BINARY_DIR}/drover-volume)
add_dependencies(drover-volume-program drover-volume)
