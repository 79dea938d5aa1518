# drover_embed(LIBRARY SYMBOL FILE) adds a library that has the bytes of a generated file between
# the symbols SYMBOL and SYMBOLEnd.
function(drover_embed library symbol file)
  set(source ${CMAKE_CURRENT_BINARY_DIR}/${library}.c)
  file(CONFIGURE OUTPUT ${source} CONTENT [[
__asm__(".pushsection .rodata\n"
        ".globl @symbol@, @symbol@End\n"
        "@symbol@: .incbin \"@file@\"\n"
        "@symbol@End:\n"
        ".popsection");
]] @ONLY)
  set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS ${file})
  add_library(${library} STATIC ${source})
  # A compiler cache does not see the file that .incbin reads.
  set_target_properties(${library} PROPERTIES UNITY_BUILD OFF C_COMPILER_LAUNCHER "")
endfunction()

# drover_embed_image(PROGRAM SYMBOL) adds the library PROGRAM-image, which has a tar archive of the
# program for `docker import`.
function(drover_embed_image program symbol)
  set(archive ${CMAKE_CURRENT_BINARY_DIR}/${program}.tar.gz)
  add_custom_command(OUTPUT ${archive} DEPENDS ${program}
                     COMMAND tar --create --gzip --file ${archive} --owner=0 --group=0 --mode=755
                                 --mtime=@0 ${program})
  drover_embed(${program}-image ${symbol} ${archive})
endfunction()
