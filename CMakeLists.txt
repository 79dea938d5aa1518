# drover: one build for the daemon, its tests, its fuzz targets and its packages.
# Presets (CMakePresets.json): release, gate, debug, tsan, clang, fuzz, coverage. All but debug
# compile a few large units (contrib/cmake/units.cmake). debug compiles file by file and without the
# precompiled header, and so finds a missing include.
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

include(units)
include(embed)
include(volume_program)
include(pause_image)
include(shipped_files)
include(merge_image)
include(probe_image)
if(DROVER_TESTS)
  include(unit_tests)
endif()
# Without this, ldns defines bool, true and false as macros.
set_property(TARGET PkgConfig::LDNS APPEND PROPERTY INTERFACE_COMPILE_DEFINITIONS HAVE_STDBOOL_H)
# c-ares 1.28 deprecates ares_send, but Debian 12's version 1.18 does not have its successor.
set_property(TARGET PkgConfig::CARES APPEND PROPERTY INTERFACE_COMPILE_DEFINITIONS CARES_NO_DEPRECATED)

drover_unit(core FAST TESTS core USES flags wire)
drover_room(base WITH PkgConfig::UV PkgConfig::YAML PkgConfig::SYSTEMD llhttp::llhttp OpenSSL::SSL
                      spdlog::spdlog)
drover_room(docker USES base WITH drover-pause-image)
drover_room(clients/api USES base)
drover_room(labels USES docker WITH PkgConfig::RE2 ${CCTZ})
drover_room(cluster USES base WITH OpenSSL::SSL PkgConfig::SQLITE WITHOUT catalog
            LAYERS . transport "membership state claims objects" ca agent)
drover_room(cluster/catalog USES docker api labels cluster)
drover_room(access/allowlist USES catalog)
drover_room(workloads/scheduler USES allowlist WITH PkgConfig::RE2)

drover_unit(cli TESTS modules USES core)
drover_room(clients/cli USES docker api WITH drover-installer OpenSSL::SSL)

drover_unit(network TESTS modules USES core)
drover_room(access/audit USES catalog WITH OpenSSL::SSL)
drover_room(access/auth USES allowlist WITH OpenSSL::SSL LAYERS model .)
drover_room(access/signin USES auth audit WITH OpenSSL::SSL)
drover_room(overlay USES allowlist WITH OpenSSL::SSL PkgConfig::NETLINK PkgConfig::SYSTEMD
            LAYERS model kernel datapath .)
drover_room(dns USES overlay WITH PkgConfig::LDNS PkgConfig::CARES WITHOUT metadata)
drover_room(dns/metadata USES dns)
drover_room(ingress USES overlay WITH OpenSSL::SSL PkgConfig::NETLINK PkgConfig::RE2
            WITHOUT health policy
            LAYERS "ports tls" routing haproxy .)
drover_room(ingress/health USES ingress)
drover_room(ingress/policy USES ingress WITH PkgConfig::NETLINK)

drover_unit(workloads TESTS modules USES network)
drover_room(workloads/volumes USES scheduler)
drover_room(workloads/orchestrator USES volumes ingress
            LAYERS "model names images" create "global move" failover .)
drover_room(workloads/hooks USES orchestrator)
drover_room(workloads/services USES orchestrator LAYERS spec plan store "node webhooks" leader .)
drover_room(workloads/apps/templates USES labels WITH PkgConfig::RE2 PkgConfig::TOML OpenSSL::SSL)
drover_room(workloads/apps USES services hooks templates
            WITH PkgConfig::RE2 drover-shipped-files drover-merge-image
            WITHOUT templates LAYERS merge model tools .)
drover_room(workloads/rollouts USES apps)
drover_room(operations/cleanup USES apps)

drover_unit(operations TESTS modules USES workloads cli)
drover_room(storage/replication USES base WITH PkgConfig::ZSTD PkgConfig::XXHASH)
drover_room(storage USES services hooks cli replication WITH OpenSSL::SSL drover-volume-program
            WITHOUT replication LAYERS model worker jobs .)
drover_room(operations/monitoring USES services WITH PkgConfig::SQLITE)
drover_room(operations/providers USES services hooks)
drover_room(operations/pools USES providers monitoring storage)
drover_room(operations/zones USES providers dns WITH PkgConfig::LDNS)
drover_room(operations/logs USES catalog WITH PkgConfig::RE2 PkgConfig::ZSTD)
drover_room(operations/cron USES services WITH PkgConfig::SQLITE)
drover_room(operations/alerts USES monitoring storage providers cron)
drover_room(operations/diagnosis USES services storage WITH PkgConfig::RE2 drover-probe-image)

drover_unit(proxy TESTS daemon USES operations)
drover_room(proxy USES all
            WITH prometheus-cpp::core PkgConfig::NGHTTP2 PkgConfig::SYSTEMD OpenSSL::SSL wslay
                 drover-installer
            LAYERS "merge http" guard api .)

# A unit of its own, so that droverd does not link these libraries.
drover_unit(verifier TESTS modules USES core)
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
  drover_tests(daemon daemon)
  drover_corpus_tests(daemon)
endif()

# Whole clusters under a virtual clock (test/simulation/simulation.cc); test/run builds it.
file(GLOB SIMULATION_SOURCES CONFIGURE_DEPENDS test/simulation/*.cc)
add_executable(drover-simulation EXCLUDE_FROM_ALL ${SIMULATION_SOURCES})
target_link_libraries(drover-simulation PRIVATE drover-core)
drover_precompile(drover-simulation)

# Whole droverds under a virtual clock (test/faults/faults.cc); test/run builds it.
file(GLOB FAULTS_SOURCES CONFIGURE_DEPENDS test/faults/*.cc)
add_executable(drover-faults EXCLUDE_FROM_ALL ${FAULTS_SOURCES})
target_include_directories(drover-faults SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-faults PRIVATE drover-proxy PkgConfig::UV)
drover_precompile(drover-faults)
add_dependencies(drover-faults drover-signin-program)

# The jobs of storage/ against fake workers (test/storage_faults/main.cc); test/run builds it.
file(GLOB STORAGE_FAULTS_SOURCES CONFIGURE_DEPENDS test/storage_faults/*.cc)
add_executable(drover-storage-faults EXCLUDE_FROM_ALL ${STORAGE_FAULTS_SOURCES}
               test/faults/inline_work.cc test/faults/random_numbers.cc test/faults/virtual_time.cc)
target_include_directories(drover-storage-faults SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-storage-faults PRIVATE drover-proxy PkgConfig::UV)
drover_precompile(drover-storage-faults)

if(DROVER_FUZZ)
  set_target_properties(droverd drover-signin-program PROPERTIES EXCLUDE_FROM_ALL ON)
  # It has mostly coroutines that no target runs, and optimising them doubles its build.
  target_compile_options(drover-proxy PRIVATE -O0)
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
