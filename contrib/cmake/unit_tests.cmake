# The executable drover-tests has the unit tests of all rooms, and replays test/corpus/NAME through
# test/fuzz/fuzz_NAME.cc without libFuzzer.
#
# A unity build compiles each group of tests as one file, in which each folder has a namespace of its
# own. The includes of all files come first, so that no header is read inside such a namespace.
pkg_check_modules(CRITERION REQUIRED IMPORTED_TARGET criterion)
if(NOT DROVER_PRECOMPILE OR CMAKE_CROSSCOMPILING)
  # Criterion uses SIZE_MAX without including its header. The precompiled header has it.
  set_property(TARGET PkgConfig::CRITERION APPEND PROPERTY INTERFACE_COMPILE_OPTIONS
               "SHELL:-include cstdint")
endif()

# Unit tests run on a virtual clock and with fixed random numbers.
add_executable(drover-tests test/virtual_waits.cc test/criterion_start.cc test/faults/virtual_time.cc
                            test/faults/random_numbers.cc)
set_target_properties(drover-tests PROPERTIES UNITY_BUILD OFF)
target_include_directories(drover-tests SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_compile_definitions(drover-tests PRIVATE DROVER_SOURCE_DIR="${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(drover-tests PRIVATE drover-proxy drover-verifier PkgConfig::UV PkgConfig::CRITERION
                                           ${CMAKE_DL_LIBS})
if(CMAKE_CROSSCOMPILING)
  # The libraries are those of the release. Optimizing the tests would take longer than running them.
  target_compile_options(drover-tests PRIVATE -O0)
else()
  drover_precompile(drover-tests)
endif()
if(DROVER_SANITIZE)
  # Each test is a process, and sanitizers leave millions of addresses that it would relocate.
  target_link_options(drover-tests PRIVATE -no-pie)
endif()
enable_testing()
add_test(NAME unit COMMAND drover-tests --jobs 2)

# add_to_test_group(GROUP NAMESPACE BEFORE AFTER FILE...): BEFORE and AFTER are lines around the files.
function(add_to_test_group group namespace before after)
  set(text "namespace ${namespace} {\n${before}")
  foreach(source ${ARGN})
    file(STRINGS ${source} lines REGEX "^#include ")
    set_property(GLOBAL APPEND PROPERTY ${group}_includes ${lines})
    string(APPEND text "#include \"${source}\"\n")
  endforeach()
  set_property(GLOBAL APPEND_STRING PROPERTY ${group}_text "${text}${after}}\n")
  set_property(GLOBAL APPEND PROPERTY test_groups ${group})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${ARGN})
endfunction()

# drover_tests(GROUP FOLDER [SUBFOLDER...]): the tests of test/FOLDER, except those of the subfolders.
function(drover_tests group folder)
  cmake_path(GET folder FILENAME name)
  drover_sources(sources test/${folder} test_*.cc ${ARGN})
  if(low_memory)
    set(group ${name})
  endif()
  if(CMAKE_UNITY_BUILD AND sources AND NOT name IN_LIST DROVER_EDITING)
    add_to_test_group(${group} tests_of_${name} "" "" ${sources})
  else()
    target_sources(drover-tests PRIVATE ${sources})
  endif()
endfunction()

function(drover_corpus_tests group)
  drover_sources(sources test/fuzz fuzz_*.cc)
  set_property(GLOBAL APPEND PROPERTY ${group}_includes "#include \"test/fuzz/replay.h\"")
  foreach(source ${sources})
    string(REGEX REPLACE "^test/fuzz/fuzz_(.+)\\.cc$" "\\1" name ${source})
    add_to_test_group(${group} fuzz_${name} "#define LLVMFuzzerTestOneInput target_${name}\n" "\
#undef LLVMFuzzerTestOneInput
Test(corpus, ${name}) { fuzz::replay(DROVER_SOURCE_DIR \"/test/corpus/${name}\", target_${name}); }
" ${source})
  endforeach()
endfunction()

function(write_test_groups)
  get_property(groups GLOBAL PROPERTY test_groups)
  list(REMOVE_DUPLICATES groups)
  foreach(group ${groups})
    get_property(includes GLOBAL PROPERTY ${group}_includes)
    get_property(text GLOBAL PROPERTY ${group}_text)
    list(REMOVE_DUPLICATES includes)
    list(JOIN includes "\n" includes)
    set(source ${CMAKE_CURRENT_BINARY_DIR}/generated/${group}_tests.cc)
    file(CONFIGURE OUTPUT ${source} CONTENT "@includes@\n@text@" @ONLY)
    target_sources(drover-tests PRIVATE ${source})
  endforeach()
endfunction()
cmake_language(DEFER CALL write_test_groups)
