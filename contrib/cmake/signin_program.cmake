# The executable drover-signin (access/verifier/main.cc), which droverd looks for in its own directory and in
# ../libexec/drover.
#
# It does not use drover-flags, because sanitizers do not start within the memory limit of its sandbox.
# The unit tests and the fuzz targets link the library drover-verifier, which has the sanitizers.
file(GLOB sources CONFIGURE_DEPENDS access/verifier/*.cc)
add_executable(drover-signin-program ${sources} base/base64.cc base/json.cc base/json_scanner.cc
                                     base/url.cc)
set_target_properties(drover-signin-program PROPERTIES OUTPUT_NAME drover-signin UNITY_BUILD ON
                                                       UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(drover-signin-program PRIVATE ${CMAKE_CURRENT_SOURCE_DIR})
target_include_directories(drover-signin-program SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_compile_definitions(drover-signin-program PRIVATE _FORTIFY_SOURCE=2)
target_compile_options(drover-signin-program PRIVATE -O1 -g0 -fstack-protector-strong -Wall -Wextra
                                                     $<$<BOOL:${DROVER_WERROR}>:-Werror>)
target_link_libraries(drover-signin-program PRIVATE PkgConfig::SIGNIN OpenSSL::Crypto)
target_link_options(drover-signin-program PRIVATE -Wl,-z,relro,-z,now -Wl,--as-needed)
set_target_properties(drover-verifier PROPERTIES EXCLUDE_FROM_ALL ON)
add_dependencies(droverd drover-signin-program)
install(TARGETS drover-signin-program DESTINATION libexec/drover)
