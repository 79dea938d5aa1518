# drover-corpus-tests replays test/corpus/NAME through test/fuzz/fuzz_NAME.cc, without libFuzzer.
#
# All targets compile as one unit, each in a namespace of its own. Their includes come first, so that
# no header is read inside such a namespace.
file(GLOB fuzz_sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} test/fuzz/fuzz_*.cc)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${fuzz_sources})

set(includes "#include \"test/fuzz/replay.h\"")
set(tests "")
foreach(source ${fuzz_sources})
  string(REGEX REPLACE "^test/fuzz/fuzz_(.+)\\.cc$" "\\1" name ${source})
  file(STRINGS ${source} lines REGEX "^#include ")
  list(APPEND includes ${lines})
  string(APPEND tests "
#define LLVMFuzzerTestOneInput target_${name}
namespace fuzz_${name} {
#include \"${source}\"
}
#undef LLVMFuzzerTestOneInput
Test(corpus, ${name}) {
  fuzz::replay(DROVER_TEST_DATA \"/${name}\", fuzz_${name}::target_${name});
}
")
endforeach()
list(REMOVE_DUPLICATES includes)
list(JOIN includes "\n" includes)

set(source ${CMAKE_CURRENT_BINARY_DIR}/generated/corpus_tests.cc)
file(CONFIGURE OUTPUT ${source} CONTENT "@includes@\n@tests@" @ONLY)
drover_tests(corpus "drover-proxy;drover-verifier" SOURCES ${source})
