# Rooms and units. A room is a folder with a layer of its own. A unit is a library of consecutive rooms,
# which a unity build compiles as one file. Most of the compiler's time goes to the headers and templates
# that rooms share, so a few large units build much faster than many small ones.

# A unit needs up to 4.5 GB. A machine that cannot compile two at once compiles each room by itself, in
# up to 1.5 GB.
cmake_host_system_information(RESULT megabytes QUERY AVAILABLE_PHYSICAL_MEMORY)
set(DROVER_BUILD_MEGABYTES ${megabytes} CACHE STRING "the memory that the compilers may use")
math(EXPR jobs "${DROVER_BUILD_MEGABYTES} / 4500")
if(jobs LESS 2)
  set(low_memory ON)
  math(EXPR jobs "${DROVER_BUILD_MEGABYTES} / 1500")
  if(jobs LESS 1)
    set(jobs 1)
  endif()
endif()
if(CMAKE_UNITY_BUILD)
  set_property(GLOBAL PROPERTY JOB_POOLS compilers=${jobs})
  set(CMAKE_JOB_POOL_COMPILE compilers)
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

# drover_unit(NAME TESTS GROUP [FAST] USES LIBRARY...) adds the library drover-NAME, which gets the rooms
# that follow. Their tests compile together with the others of GROUP. A release optimizes a FAST unit
# for speed.
function(drover_unit name)
  cmake_parse_arguments(UNIT FAST TESTS USES ${ARGN})
  add_library(drover-${name} STATIC)
  set_target_properties(drover-${name} PROPERTIES UNITY_BUILD_MODE GROUP)
  target_include_directories(drover-${name} SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
  list(TRANSFORM UNIT_USES PREPEND drover-)
  target_link_libraries(drover-${name} PUBLIC ${UNIT_USES})
  if(UNIT_FAST)
    drover_precompile(drover-${name} FAST)
  else()
    drover_precompile(drover-${name})
  endif()
  set(current_unit ${name} PARENT_SCOPE)
  set(current_tests ${UNIT_TESTS} PARENT_SCOPE)
endfunction()

# drover_room(FOLDER USES ROOM... [WITH LIBRARY...] [WITHOUT SUBFOLDER...] [LAYERS LAYER...]) adds the
# sources of that folder and below to the current unit. A room is named after the last part of its path.
# WITHOUT lists the subfolders that are rooms themselves. contrib/check-layers reads USES, and LAYERS, the
# folders within a room from the bottom up, and checks that no include goes another way. `USES all`
# stands for every room that is declared earlier.
function(drover_room folder)
  cmake_parse_arguments(ROOM "" "" "USES;WITH;WITHOUT;LAYERS" ${ARGN})
  cmake_path(GET folder FILENAME name)
  drover_sources(sources ${folder} *.cc ${ROOM_WITHOUT})
  list(FILTER sources EXCLUDE REGEX "/main\\.cc$")
  target_sources(drover-${current_unit} PRIVATE ${sources})
  target_link_libraries(drover-${current_unit} PRIVATE ${ROOM_WITH})
  if(name IN_LIST DROVER_EDITING)
    # Files without a group compile by themselves.
  elseif(low_memory)
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP ${name})
  else()
    set_source_files_properties(${sources} PROPERTIES UNITY_GROUP all)
  endif()
  if(DROVER_TESTS)
    drover_tests(${current_tests} ${folder} ${ROOM_WITHOUT})
  endif()
endfunction()
