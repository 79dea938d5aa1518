# Builds the web UI in BUILD/ui and links its files into droverd, where proxy/http/ui_files.cc finds
# them. No other executable has them.
if(CMAKE_BUILD_TYPE STREQUAL Release)
  set(ui_default AUTO)
else()
  set(ui_default OFF)
endif()
set(DROVER_UI ${ui_default} CACHE STRING
    "build the web UI: ON, OFF, or AUTO to skip it if npm or its registry is unavailable")
set_property(CACHE DROVER_UI PROPERTY STRINGS AUTO ON OFF)
set(DROVER_UI_DIST "" CACHE PATH "embed the web UI from this directory instead of building it")
if(NOT DROVER_UI MATCHES "^(AUTO|ON|OFF)$")
  message(FATAL_ERROR "DROVER_UI is \"${DROVER_UI}\"; set it to AUTO, ON or OFF")
endif()

set(ui_embedded ${CMAKE_CURRENT_BINARY_DIR}/ui-embedded)

if(DROVER_UI_DIST)
  set(ui_dist ${DROVER_UI_DIST})
  if(NOT EXISTS ${ui_dist}/index.html)
    message(FATAL_ERROR "DROVER_UI_DIST has no index.html: ${ui_dist}")
  endif()
  file(GLOB_RECURSE ui_inputs CONFIGURE_DEPENDS ${ui_dist}/*)
else()
  if(DROVER_UI STREQUAL OFF)
    return()
  endif()
  find_program(NPM npm)
  if(NOT NPM AND DROVER_UI STREQUAL ON)
    message(FATAL_ERROR "DROVER_UI is ON, but npm is missing; run contrib/install-deps build")
  elseif(NOT NPM)
    message(WARNING "npm is missing, so droverd is built without the web UI")
    return()
  endif()

  set(ui_source ${CMAKE_CURRENT_SOURCE_DIR}/clients/ui)
  file(GLOB ui_entries CONFIGURE_DEPENDS ${ui_source}/*)
  list(FILTER ui_entries EXCLUDE REGEX "/(node_modules|dist|test-results|playwright-report)$")
  set(ui_sources "")
  foreach(entry ${ui_entries})
    set(found ${entry})
    if(IS_DIRECTORY ${entry})
      file(GLOB_RECURSE found CONFIGURE_DEPENDS ${entry}/*)
    endif()
    list(APPEND ui_sources ${found})
  endforeach()
  set(ui_docs ${CMAKE_CURRENT_SOURCE_DIR}/docs)
  file(GLOB ui_manual CONFIGURE_DEPENDS ${ui_docs}/README.md ${ui_docs}/install.md
       ${ui_docs}/guides/*.md ${ui_docs}/migrate/*.md ${ui_docs}/operations/*.md)
  # The list is a file, so that removing a source also causes a build.
  set(ui_list ${CMAKE_CURRENT_BINARY_DIR}/ui-sources.txt)
  list(JOIN ui_sources "\n" ui_lines)
  file(CONFIGURE OUTPUT ${ui_list} CONTENT "@ui_lines@\n" @ONLY)

  set(ui_copy ${CMAKE_CURRENT_BINARY_DIR}/ui)
  # "npm run check" generates types from ../api/openapi.json.
  configure_file(clients/api/openapi.json api/openapi.json COPYONLY)
  set(ui_dist ${ui_copy}/dist)
  set(ui_inputs ${CMAKE_CURRENT_BINARY_DIR}/ui.stamp)
  # While AUTO skips the UI, index.html is missing, so the next build tries again.
  add_custom_command(OUTPUT ${ui_inputs} ${ui_dist}/index.html
                     COMMENT "Building the web UI" VERBATIM
                     DEPENDS ${ui_sources} ${ui_manual} ${ui_list}
                             ${CMAKE_CURRENT_LIST_DIR}/ui_build.cmake
                     COMMAND ${CMAKE_COMMAND} -DNPM=${NPM} -DMODE=${DROVER_UI} -DSOURCE=${ui_source}
                             -DLIST=${ui_list} -DCOPY=${ui_copy} -DDOCS=${ui_docs}
                             -P ${CMAKE_CURRENT_LIST_DIR}/ui_build.cmake
                     COMMAND ${CMAKE_COMMAND} -E touch ${ui_inputs})
endif()

add_custom_command(OUTPUT ${ui_embedded}/ui_files.c COMMENT "Embedding the web UI" VERBATIM
                   DEPENDS ${ui_inputs} ${CMAKE_CURRENT_LIST_DIR}/ui_embed.cmake
                   COMMAND ${CMAKE_COMMAND} -DDIST=${ui_dist} -DOUT=${ui_embedded}
                           -P ${CMAKE_CURRENT_LIST_DIR}/ui_embed.cmake)
# An object library, because a weak reference takes nothing from a static one.
add_library(drover-ui OBJECT ${ui_embedded}/ui_files.c)
set_target_properties(drover-ui PROPERTIES UNITY_BUILD OFF)
target_link_libraries(droverd PRIVATE drover-ui)

install(FILES ${ui_dist}/licenses.txt RENAME ui-licenses.txt OPTIONAL
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover)
