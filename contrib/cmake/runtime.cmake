# Puts the C++ runtime beside droverd if it is not the system's, because a host has only that.
if(NOT DROVER_RUNTIME)
  return()
endif()

# CMake would end a path that it has to replace at the installation with a colon, which makes a program
# load libraries from its working directory.
set_target_properties(droverd drover-signin-program PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
if(DROVER_SANITIZE OR DROVER_COVERAGE)
  set_target_properties(droverd drover-signin-program PROPERTIES INSTALL_RPATH ${CMAKE_BUILD_RPATH})
  return()
endif()

set(directory ${CMAKE_CURRENT_BINARY_DIR}/lib)
file(MAKE_DIRECTORY ${directory})
foreach(library ${DROVER_RUNTIME})
  cmake_path(GET library FILENAME name)
  if(NOT EXISTS ${directory}/${name} OR NOT ${directory}/${name} IS_NEWER_THAN ${library})
    execute_process(COMMAND ${CMAKE_STRIP} --strip-unneeded -o ${directory}/${name} ${library}
                    COMMAND_ERROR_IS_FATAL ANY)
  endif()
  install(FILES ${directory}/${name} DESTINATION libexec/drover/lib)
endforeach()

# These paths fit both the build directory and an installation.
set_target_properties(docker-drover PROPERTIES BUILD_WITH_INSTALL_RPATH ON)
set_target_properties(droverd PROPERTIES INSTALL_RPATH "$ORIGIN/../libexec/drover/lib;$ORIGIN/lib")
set_target_properties(drover-signin-program PROPERTIES INSTALL_RPATH $ORIGIN/lib)
