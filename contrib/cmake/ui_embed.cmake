# A script of contrib/cmake/ui.cmake. Writes OUT/ui_files.c, which defines the files in DIST as an array of
# proxy::UiFile. Formats that are not already compressed are gzipped.
cmake_minimum_required(VERSION 4.4)

file(REMOVE_RECURSE ${OUT})
file(MAKE_DIRECTORY ${OUT})
file(GLOB_RECURSE paths RELATIVE ${DIST} ${DIST}/*)

set(count 0)
set(contents "")
set(rows "")
foreach(path ${paths})
  if(NOT path MATCHES "^[A-Za-z0-9._/-]+$")
    message(FATAL_ERROR "${DIST}/${path}: the name would need escaping in a URL; rename the file")
  endif()
  set(content ${OUT}/${count})
  if(path MATCHES "\\.(woff2?|png)$")
    set(gzipped false)
    file(COPY_FILE ${DIST}/${path} ${content})
  else()
    set(gzipped true)
    execute_process(COMMAND gzip -9nc ${DIST}/${path} OUTPUT_FILE ${content}
                    COMMAND_ERROR_IS_FATAL ANY)
  endif()
  file(SIZE ${content} size)
  string(APPEND contents "extern const char droverUiFile${count}[];
__asm__(\".pushsection .rodata\\ndroverUiFile${count}: .incbin \\\"${content}\\\"\\n.popsection\");\n")
  string(APPEND rows "    {\"${path}\", droverUiFile${count}, ${size}, ${gzipped}},\n")
  math(EXPR count "${count} + 1")
endforeach()

# The last row is not counted. C does not allow an empty array.
file(WRITE ${OUT}/ui_files.c "#include <stdbool.h>
#include <stddef.h>

${contents}
const struct {
  const char* path;
  const char* data;
  size_t size;
  bool isGzipped;
} droverUiFiles[] = {
${rows}    {0}};
const size_t droverUiFileCount = ${count};
")
