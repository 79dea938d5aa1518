# A script of contrib/cmake/ui.cmake. Copies the files named in LIST from SOURCE to COPY, and builds COPY/dist
# with NPM. COPY/node_modules is kept until the lockfile changes.
cmake_minimum_required(VERSION 3.25)

file(GLOB outdated ${COPY}/*)
list(REMOVE_ITEM outdated ${COPY}/node_modules)
if(outdated)
  file(REMOVE_RECURSE ${outdated})
endif()
file(STRINGS ${LIST} sources ENCODING UTF-8)
foreach(source ${sources})
  file(RELATIVE_PATH path ${SOURCE} ${source})
  get_filename_component(directory ${COPY}/${path} DIRECTORY)
  file(COPY ${source} DESTINATION ${directory})
endforeach()

file(SHA256 ${COPY}/package-lock.json lockfile)
set(installed ${COPY}/node_modules/.lockfile-${lockfile})
if(NOT EXISTS ${installed})
  execute_process(COMMAND ${NPM} ci --ignore-scripts --include=dev --no-audit --no-fund
                  WORKING_DIRECTORY ${COPY} RESULT_VARIABLE failed)
  if(failed AND MODE STREQUAL AUTO)
    message(WARNING "npm ci failed, so droverd is built without the web UI")
    return()
  elseif(failed)
    message(FATAL_ERROR "npm ci failed; DROVER_UI_DIST can name a web UI that was built elsewhere")
  endif()
  file(WRITE ${installed} "")
endif()

execute_process(COMMAND ${NPM} run build WORKING_DIRECTORY ${COPY} COMMAND_ERROR_IS_FATAL ANY)
if(NOT EXISTS ${COPY}/dist/index.html)
  message(FATAL_ERROR "npm run build did not write ${COPY}/dist/index.html")
endif()
