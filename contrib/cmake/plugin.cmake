# The executable docker-drover (clients/cli/main.cc), the Docker CLI plugin.
#
# It compiles its own copy of the few files of base/ and docker/ that it needs, because their libraries
# would bring in the event loop and Linux's interfaces. These files and clients/cli use only POSIX.
file(GLOB sources CONFIGURE_DEPENDS clients/cli/main.cc clients/api/*.cc)
foreach(name base64 command digest duration fields http http_heads json json_scanner private_file
             size spelling text text_file tls url yaml_tree)
  list(APPEND sources base/${name}.cc)
endforeach()
foreach(name compose_project compose_variables env_file file_tree heads image_reference project_search
             target)
  list(APPEND sources docker/${name}.cc)
endforeach()

add_executable(docker-drover ${sources})
set_target_properties(docker-drover PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 0)
target_include_directories(docker-drover SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS} ${YAML_INCLUDE_DIRS})
if(TARGET drover-cli)
  add_dependencies(docker-drover drover-cli)
  target_link_libraries(docker-drover PRIVATE $<TARGET_FILE:drover-cli>)
else()
  file(GLOB commands CONFIGURE_DEPENDS clients/cli/*.cc)
  target_sources(docker-drover PRIVATE ${commands})
  set_source_files_properties(${commands} PROPERTIES UNITY_GROUP commands)
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP shared)
  set_target_properties(docker-drover PROPERTIES UNITY_BUILD_MODE GROUP)
endif()
target_link_libraries(docker-drover PRIVATE drover-flags drover-installer llhttp::llhttp)

# Debian 13's llhttp is a shared library, so the plugin is static only on Debian 12, where releases are built.
if(CMAKE_SYSTEM_NAME STREQUAL Linux AND LLHTTP_FROM_SOURCES)
  target_compile_definitions(docker-drover PRIVATE DROVER_STATIC_GLIBC)
  target_link_libraries(docker-drover PRIVATE -lssl -lcrypto -lyaml)
  target_link_options(docker-drover PRIVATE -static -Wl,--gc-sections)
else()
  target_link_libraries(docker-drover PRIVATE OpenSSL::SSL PkgConfig::YAML)
  if(DROVER_RUNTIME)
    target_link_options(docker-drover PRIVATE -static-libstdc++ -static-libgcc)
  endif()
endif()
install(TARGETS docker-drover DESTINATION libexec/docker/cli-plugins)
