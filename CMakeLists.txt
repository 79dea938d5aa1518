# drover: one build for the daemon, its tests, its fuzz targets and its packages.
# Presets (CMakePresets.json): release, debug, asan, tsan, clang, fuzz, coverage. All but debug compile a
# room, or its tests, as one unit (CMAKE_UNITY_BUILD), which takes a small part of the time. debug compiles
# file by file and without the precompiled header, and so finds a missing include.
cmake_minimum_required(VERSION 4.4)
project(drover VERSION 0.1.0 LANGUAGES C CXX)

set(CMAKE_C_STANDARD 23)
set(CMAKE_C_STANDARD_REQUIRED ON)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # there are no modules, and scanning disables unity builds
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

option(DROVER_TESTS "build the unit tests (needs Criterion)" OFF)
option(DROVER_FUZZ "build the fuzz targets (needs clang)" OFF)
option(DROVER_COVERAGE "instrument for gcov" OFF)
option(DROVER_WERROR "treat warnings as errors" OFF)
option(DROVER_PRECOMPILE "precompile the headers of the standard library and RapidJSON" OFF)
option(DROVER_PLUGIN_ONLY "build only docker-drover, which needs no Linux" ${APPLE})
set(DROVER_EDITING "" CACHE STRING "rooms to compile file by file, so that an edit rebuilds one file")
set(DROVER_SANITIZE "" CACHE STRING "sanitizers for every target, e.g. address,undefined")

list(APPEND CMAKE_MODULE_PATH ${CMAKE_CURRENT_SOURCE_DIR}/contrib/cmake)
include(GNUInstallDirs)
find_package(PkgConfig REQUIRED)
pkg_check_modules(YAML REQUIRED IMPORTED_TARGET yaml-0.1)
find_package(OpenSSL 3 REQUIRED)
find_package(llhttp REQUIRED)
find_package(RapidJSON REQUIRED)
include(compiler)

# What every target of ours is compiled with. Libraries come in as SYSTEM, so their headers
# do not answer to our warnings.
add_library(drover-flags INTERFACE)
target_include_directories(drover-flags INTERFACE ${CMAKE_CURRENT_SOURCE_DIR})
target_compile_options(drover-flags INTERFACE -Wall -Wextra)
if(DROVER_WERROR)
  target_compile_options(drover-flags INTERFACE -Werror)
endif()
target_compile_definitions(drover-flags INTERFACE DROVER_VERSION="${PROJECT_VERSION}")
if(CMAKE_UNITY_BUILD AND CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  # g++ takes the files that a unit includes for headers, and warns of frames of coroutines that hold
  # something of an anonymous namespace.
  target_compile_options(drover-flags INTERFACE -Wno-subobject-linkage)
endif()
if(DROVER_SANITIZE)
  target_compile_options(drover-flags INTERFACE -fsanitize=${DROVER_SANITIZE}
                                                -fno-omit-frame-pointer
                                                -fno-sanitize-recover=all)
  target_link_options(drover-flags INTERFACE -fsanitize=${DROVER_SANITIZE})
  if(CMAKE_CXX_COMPILER_ID MATCHES Clang AND DROVER_SANITIZE MATCHES undefined)
    # RapidJSON adds an offset to a null pointer when its stack is empty.
    target_compile_options(drover-flags INTERFACE -fno-sanitize=pointer-overflow)
    # A trap compiles faster than a report. The checks of each pointer are two fifths of the code,
    # and the address sanitizer catches a null pointer anyway. The preset asan has all reports.
    if(NOT DROVER_FUZZ)
      target_compile_options(drover-flags INTERFACE -fsanitize-trap=undefined
                                                    -fno-sanitize=null,alignment)
    endif()
  endif()
endif()
if(DROVER_COVERAGE)
  target_compile_options(drover-flags INTERFACE --coverage)
  target_link_options(drover-flags INTERFACE --coverage)
endif()
if(CMAKE_BUILD_TYPE STREQUAL Release)
  target_compile_definitions(drover-flags INTERFACE _FORTIFY_SOURCE=2)
  target_compile_options(drover-flags INTERFACE -fstack-protector-strong)
  target_link_options(drover-flags INTERFACE -Wl,-z,relro,-z,now -Wl,--as-needed)
endif()

include(installer)
if(DROVER_PLUGIN_ONLY)
  include(plugin)
  return()
endif()

pkg_check_modules(UV REQUIRED IMPORTED_TARGET libuv>=1.44)
pkg_check_modules(RE2 REQUIRED IMPORTED_TARGET re2)
pkg_check_modules(SYSTEMD REQUIRED IMPORTED_TARGET libsystemd)
find_package(spdlog REQUIRED)
find_package(prometheus-cpp REQUIRED CONFIG COMPONENTS core)
find_package(Protobuf REQUIRED)
pkg_check_modules(SQLITE REQUIRED IMPORTED_TARGET sqlite3)
pkg_check_modules(NETLINK REQUIRED IMPORTED_TARGET libnl-route-3.0 libnl-nf-3.0)
pkg_check_modules(LDNS REQUIRED IMPORTED_TARGET ldns)
pkg_check_modules(NGHTTP2 REQUIRED IMPORTED_TARGET libnghttp2)
pkg_check_modules(CARES REQUIRED IMPORTED_TARGET libcares)
pkg_check_modules(ZSTD REQUIRED IMPORTED_TARGET libzstd)
pkg_check_modules(XXHASH REQUIRED IMPORTED_TARGET libxxhash>=0.8)
pkg_check_modules(TOML REQUIRED IMPORTED_TARGET tomlplusplus>=3)
pkg_check_modules(SIGNIN REQUIRED IMPORTED_TARGET libsodium libcurl>=7.85 ldap lber)
# cjose.pc needs a package that Debian's libcjose-dev does not depend on.
find_library(CJOSE cjose REQUIRED)
target_link_libraries(PkgConfig::SIGNIN INTERFACE ${CJOSE})
find_package(wslay REQUIRED CONFIG)
find_library(CCTZ cctz REQUIRED)

include(precompiled_header)

# cluster/wire.proto becomes cluster/wire.pb.h. It is generated code, so our warnings and checks are
# not for it.
add_library(drover-wire STATIC)
set_target_properties(drover-wire PROPERTIES UNITY_BUILD OFF)
target_include_directories(drover-wire SYSTEM PUBLIC ${CMAKE_CURRENT_BINARY_DIR}/generated)
target_link_libraries(drover-wire PUBLIC protobuf::libprotobuf-lite)
file(MAKE_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/generated)
protobuf_generate(TARGET drover-wire PROTOS cluster/wire.proto
                  PROTOC_OUT_DIR ${CMAKE_CURRENT_BINARY_DIR}/generated)
if(DROVER_SANITIZE)
  target_compile_options(drover-wire PRIVATE -fsanitize=${DROVER_SANITIZE} -fno-sanitize=undefined)
endif()

# drover_sources(VARIABLE FOLDER PATTERN [SUBFOLDER...]): the files of that folder and below, except
# those of the subfolders.
function(drover_sources variable folder pattern)
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${folder}/${pattern})
  foreach(subfolder ${ARGN})
    list(FILTER sources EXCLUDE REGEX "^${folder}/${subfolder}/")
  endforeach()
  set(${variable} ${sources} PARENT_SCOPE)
endfunction()

# drover_tests(FOLDER LIBRARY [SOURCES FILE...] [WITHOUT SUBFOLDER...]): the unit tests of test/FOLDER,
# which link that library.
if(DROVER_TESTS)
  pkg_check_modules(CRITERION REQUIRED IMPORTED_TARGET criterion)
  if(NOT DROVER_PRECOMPILE OR CMAKE_CROSSCOMPILING)
    # Criterion uses SIZE_MAX without including its header. The precompiled header has it.
    set_property(TARGET PkgConfig::CRITERION APPEND PROPERTY INTERFACE_COMPILE_OPTIONS
                 "SHELL:-include cstdint")
  endif()
  enable_testing()
  add_custom_target(drover-tests)
  # Unit tests run on a virtual clock and with fixed random numbers.
  add_library(drover-test-environment OBJECT test/virtual_waits.cc test/faults/virtual_time.cc
                                             test/faults/random_numbers.cc)
  target_link_libraries(drover-test-environment PUBLIC drover-flags PkgConfig::UV ${CMAKE_DL_LIBS})
endif()
function(drover_tests folder library)
  cmake_parse_arguments(TESTS "" "" "SOURCES;WITHOUT" ${ARGN})
  cmake_path(GET folder FILENAME name)
  drover_sources(sources test/${folder} test_*.cc ${TESTS_WITHOUT})
  add_executable(drover-${name}-tests ${sources} ${TESTS_SOURCES})
  if(CMAKE_CROSSCOMPILING)
    # The libraries are those of the release. Optimizing the tests would take longer than running them.
    target_compile_options(drover-${name}-tests PRIVATE -O0)
  else()
    drover_precompile(drover-${name}-tests)
  endif()
  target_include_directories(drover-${name}-tests SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
  # Those of formats read what earlier versions wrote (test/golden).
  target_compile_definitions(drover-${name}-tests
                             PRIVATE DROVER_SOURCE_DIR="${CMAKE_CURRENT_SOURCE_DIR}"
                                     DROVER_TEST_DATA="${CMAKE_CURRENT_SOURCE_DIR}/test/${folder}")
  target_link_libraries(drover-${name}-tests PRIVATE ${library} drover-test-environment
                                                       PkgConfig::CRITERION)
  if(DROVER_SANITIZE)
    # Each test is a process, and sanitizers leave millions of addresses that it would relocate.
    target_link_options(drover-${name}-tests PRIVATE -no-pie)
  endif()
  add_dependencies(drover-tests drover-${name}-tests)
  add_test(NAME ${name} COMMAND drover-${name}-tests --jobs 2)
endfunction()

# These rooms wait for engines and people, not for the CPU. Optimized for size, their code is a third
# smaller and compiles in three quarters of the time.
set(DROVER_SMALL_ROOMS alerts api apps cleanup cli cron diagnosis hooks orchestrator pools providers rollouts
                       signin storage templates verifier volumes zones)

# A library for each room, of all sources in its folder and below, which links the rooms that it may
# use, and an executable of its tests. A room is named after the last part of its path. WITHOUT lists
# the subfolders that are rooms themselves. contrib/check-layers reads these lines, and LAYERS, the
# folders within a room from the bottom up, and checks that no include goes another way. `USES all`
# stands for every room that is declared earlier.
function(drover_room folder)
  cmake_parse_arguments(ROOM "" "" "USES;WITH;WITHOUT;LAYERS" ${ARGN})
  cmake_path(GET folder FILENAME name)
  drover_sources(sources ${folder} *.cc ${ROOM_WITHOUT})
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  add_library(drover-${name} STATIC ${sources})
  if(name IN_LIST DROVER_EDITING)
    set_target_properties(drover-${name} PROPERTIES UNITY_BUILD OFF)
  endif()
  if(name IN_LIST DROVER_SMALL_ROOMS)
    drover_precompile(drover-${name} SMALL)
  else()
    drover_precompile(drover-${name})
  endif()
  target_include_directories(drover-${name} SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
  if(ROOM_USES STREQUAL all)
    set(ROOM_USES ${DROVER_ROOMS})
  endif()
  set(DROVER_ROOMS ${DROVER_ROOMS} ${name} PARENT_SCOPE)
  list(TRANSFORM ROOM_USES PREPEND drover-)
  target_link_libraries(drover-${name} PUBLIC ${ROOM_USES} PRIVATE ${ROOM_WITH})
  if(DROVER_TESTS AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/test/${folder})
    drover_tests(${folder} drover-${name} WITHOUT ${ROOM_WITHOUT})
  endif()
endfunction()

drover_room(base USES flags
            WITH PkgConfig::UV PkgConfig::YAML PkgConfig::SYSTEMD llhttp::llhttp OpenSSL::SSL
                 spdlog::spdlog)
drover_room(storage/replication USES base WITH PkgConfig::ZSTD PkgConfig::XXHASH)
include(embed)
include(volume_program)
include(pause_image)
drover_room(docker USES base WITH drover-pause-image)
drover_room(clients/api USES base)
drover_room(clients/cli USES docker api WITH drover-installer OpenSSL::SSL)
drover_room(labels USES docker WITH PkgConfig::RE2 ${CCTZ})
drover_room(workloads/apps/templates USES labels WITH PkgConfig::RE2 PkgConfig::TOML OpenSSL::SSL)
drover_room(cluster USES base wire WITH OpenSSL::SSL PkgConfig::SQLITE WITHOUT catalog
            LAYERS . transport "membership state claims objects" ca agent)
drover_room(cluster/catalog USES docker api labels cluster)
drover_room(access/allowlist USES catalog)
drover_room(access/audit USES catalog WITH OpenSSL::SSL)
drover_room(access/auth USES allowlist WITH OpenSSL::SSL LAYERS model .)
drover_room(access/signin USES auth audit WITH OpenSSL::SSL)
drover_room(workloads/scheduler USES allowlist WITH PkgConfig::RE2)
drover_room(overlay USES allowlist WITH OpenSSL::SSL PkgConfig::NETLINK PkgConfig::SYSTEMD
            LAYERS model kernel datapath .)
drover_room(dns USES overlay WITH PkgConfig::LDNS PkgConfig::CARES WITHOUT metadata)
# c-ares 1.28 deprecates ares_send, but Debian 12's version 1.18 does not have its successor.
set_property(TARGET PkgConfig::CARES APPEND PROPERTY INTERFACE_COMPILE_DEFINITIONS CARES_NO_DEPRECATED)
drover_room(dns/metadata USES dns)
drover_room(ingress USES overlay WITH OpenSSL::SSL PkgConfig::NETLINK PkgConfig::RE2
            WITHOUT health policy
            LAYERS "ports tls" routing haproxy .)
drover_room(ingress/health USES ingress)
drover_room(ingress/policy USES ingress WITH PkgConfig::NETLINK)
drover_room(workloads/volumes USES scheduler)
drover_room(workloads/orchestrator USES volumes ingress
            LAYERS "model names images" create "global move" failover .)
drover_room(workloads/hooks USES orchestrator)
drover_room(workloads/services USES orchestrator LAYERS spec plan store "node webhooks" leader .)
drover_room(storage USES services hooks cli replication WITH OpenSSL::SSL drover-volume-program
            WITHOUT replication LAYERS model worker jobs .)
drover_room(operations/monitoring USES services WITH PkgConfig::SQLITE)
drover_room(operations/providers USES services hooks)
drover_room(operations/pools USES providers monitoring storage)
drover_room(operations/zones USES providers dns WITH PkgConfig::LDNS)
drover_room(operations/logs USES catalog WITH PkgConfig::RE2 PkgConfig::ZSTD)
drover_room(operations/cron USES services WITH PkgConfig::SQLITE)
drover_room(operations/alerts USES monitoring storage providers cron)
include(shipped_files)
include(merge_image)
drover_room(workloads/apps USES services hooks templates
            WITH PkgConfig::RE2 drover-shipped-files drover-merge-image
            WITHOUT templates LAYERS merge model tools .)
drover_room(workloads/rollouts USES apps)
drover_room(operations/cleanup USES apps)
include(probe_image)
drover_room(operations/diagnosis USES services storage WITH PkgConfig::RE2 drover-probe-image)
drover_room(proxy USES all
            WITH prometheus-cpp::core PkgConfig::NGHTTP2 PkgConfig::SYSTEMD OpenSSL::SSL wslay
                 drover-installer
            LAYERS "merge http" guard api .)
# After proxy, so that droverd does not link these libraries.
drover_room(access/verifier USES base WITH PkgConfig::SIGNIN)

add_executable(droverd proxy/main.cc)
target_link_libraries(droverd PRIVATE drover-proxy)
drover_precompile(droverd)
# droverd is also the Docker CLI plugin, which it recognizes by the name that it is started under.
add_custom_command(TARGET droverd POST_BUILD COMMAND ln -sf droverd drover)
if(DROVER_SANITIZE OR DROVER_COVERAGE)
  # Instrumented code cannot be linked statically.
  add_custom_command(TARGET droverd POST_BUILD COMMAND ln -sf droverd docker-drover)
else()
  include(plugin)
  add_dependencies(droverd docker-drover)
endif()
include(ui)
include(signin_program)
include(providers)
install(TARGETS droverd DESTINATION ${CMAKE_INSTALL_SBINDIR})

if(DROVER_TESTS)
  # Parts of any room within whole droverds.
  drover_tests(daemon drover-proxy)
  include(corpus_tests)
endif()

# Whole clusters under a virtual clock (test/simulation/simulation.cc); test/run builds it.
file(GLOB SIMULATION_SOURCES CONFIGURE_DEPENDS test/simulation/*.cc)
add_executable(drover-simulation EXCLUDE_FROM_ALL ${SIMULATION_SOURCES})
target_link_libraries(drover-simulation PRIVATE drover-cluster)
drover_precompile(drover-simulation SMALL)

# Whole droverds under a virtual clock (test/faults/faults.cc); test/run builds it.
file(GLOB FAULTS_SOURCES CONFIGURE_DEPENDS test/faults/*.cc)
add_executable(drover-faults EXCLUDE_FROM_ALL ${FAULTS_SOURCES})
target_include_directories(drover-faults SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-faults PRIVATE drover-proxy PkgConfig::UV)
drover_precompile(drover-faults SMALL)
add_dependencies(drover-faults drover-signin-program)

# The jobs of storage/ against fake workers (test/storage_faults/main.cc); test/run builds it.
file(GLOB STORAGE_FAULTS_SOURCES CONFIGURE_DEPENDS test/storage_faults/*.cc)
add_executable(drover-storage-faults EXCLUDE_FROM_ALL ${STORAGE_FAULTS_SOURCES}
               test/faults/inline_work.cc test/faults/random_numbers.cc test/faults/virtual_time.cc)
target_include_directories(drover-storage-faults SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-storage-faults PRIVATE drover-proxy PkgConfig::UV)
drover_precompile(drover-storage-faults SMALL)
# This file includes all of droverd's headers, and rarely changes.
set_source_files_properties(test/storage_faults/hosts.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

if(DROVER_FUZZ)
  set_target_properties(droverd drover-signin-program PROPERTIES EXCLUDE_FROM_ALL ON)
  # These are mostly coroutines that no target runs, and optimising them doubles their build.
  foreach(room orchestrator proxy services)
    target_compile_options(drover-${room} PRIVATE -O0)
  endforeach()
  file(GLOB FUZZ_SOURCES CONFIGURE_DEPENDS test/fuzz/fuzz_*.cc)
  foreach(source ${FUZZ_SOURCES})
    get_filename_component(name ${source} NAME_WE)
    string(REPLACE "fuzz_" "fuzz-" name ${name})
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE drover-proxy drover-verifier)
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set_target_properties(${name} PROPERTIES UNITY_BUILD OFF)  # of one file
  endforeach()
endif()

if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/test/bench/CMakeLists.txt)
  add_subdirectory(test/bench)
endif()
include(contrib/cmake/packaging.cmake OPTIONAL)
