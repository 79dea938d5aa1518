# The library drover-installer: contrib/install.sh as the string droverInstaller, which
# `docker drover node` sends to hosts. The package has the same script.
set(DROVER_RELEASE_URL "" CACHE STRING "where install.sh --version downloads packages from")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS contrib/install.sh)
file(READ contrib/install.sh script)
string(REPLACE "DROVER_RELEASE_URL:-}" "DROVER_RELEASE_URL:-${DROVER_RELEASE_URL}}" script "${script}")
set(installer ${CMAKE_CURRENT_BINARY_DIR}/install.sh)
file(CONFIGURE OUTPUT ${installer} CONTENT "@script@" @ONLY)
install(PROGRAMS ${installer} DESTINATION ${CMAKE_INSTALL_DATADIR}/drover)

set(source ${CMAKE_CURRENT_BINARY_DIR}/installer.c)
file(CONFIGURE OUTPUT ${source} CONTENT [[
__asm__(".pushsection .rodata\n"
        ".globl droverInstaller\n"
        "droverInstaller: .incbin \"@installer@\"\n"
        ".byte 0\n"
        ".popsection");
]] @ONLY)
set_source_files_properties(${source} PROPERTIES OBJECT_DEPENDS ${installer})
add_library(drover-installer STATIC ${source})
set_target_properties(drover-installer PROPERTIES UNITY_BUILD OFF)
