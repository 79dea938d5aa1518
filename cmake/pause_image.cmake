# The library drover-pause-image: a tar archive of docker/pause.c, linked statically, between the
# symbols droverPauseImage and droverPauseImageEnd.
add_executable(drover-pause docker/pause.c)
target_link_options(drover-pause PRIVATE -static -s)

set(archive ${CMAKE_CURRENT_BINARY_DIR}/pause.tar.gz)
add_custom_command(OUTPUT ${archive} DEPENDS drover-pause
                   COMMAND tar --create --gzip --file ${archive} --owner=0 --group=0 --mode=755
                               --mtime=@0 drover-pause)

set(source ${CMAKE_CURRENT_BINARY_DIR}/pause_image.c)
file(CONFIGURE OUTPUT ${source} CONTENT [[
__asm__(".pushsection .rodata\n"
        ".globl droverPauseImage, droverPauseImageEnd\n"
        "droverPauseImage: .incbin \"@archive@\"\n"
        "droverPauseImageEnd:\n"
        ".popsection");
]] @ONLY)
set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS ${archive})
add_library(drover-pause-image STATIC ${source})
set_target_properties(drover-pause drover-pause-image PROPERTIES UNITY_BUILD OFF)
