# CPack's configuration for a portable .deb and .rpm. contrib/release sets BUILD, the build directory, TREE,
# which has the files, and ARCHITECTURE and MACHINE, such as amd64 and x86_64, in the environment.
include($ENV{BUILD}/CPackConfig.cmake)
set(CPACK_GENERATOR DEB RPM)
set(CPACK_INSTALL_CMAKE_PROJECTS "")
set(CPACK_INSTALLED_DIRECTORIES $ENV{TREE} /)
set(CPACK_PACKAGING_INSTALL_PREFIX /)
unset(CPACK_PACKAGE_CHECKSUM)
set(CPACK_THREADS 0)

set(CPACK_DEBIAN_PACKAGE_ARCHITECTURE $ENV{ARCHITECTURE})
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS OFF)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "libc6 (>= 2.34), nftables, wireguard-tools")
string(REGEX REPLACE ", (wireguard-go|restic[^,]*)" "" CPACK_DEBIAN_PACKAGE_RECOMMENDS "${CPACK_DEBIAN_PACKAGE_RECOMMENDS}")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS
    "python3-boto3, python3-dnspython, python3-bs4, python3-cryptography, python3-pyotp, python3-tldextract")

set(CPACK_RPM_FILE_NAME RPM-DEFAULT)
set(CPACK_RPM_PACKAGE_ARCHITECTURE $ENV{MACHINE})
set(CPACK_RPM_PACKAGE_LICENSE Apache-2.0)
set(CPACK_RPM_PACKAGE_DESCRIPTION "${CPACK_PACKAGE_DESCRIPTION}")
set(CPACK_RPM_PACKAGE_RELOCATABLE OFF)
set(CPACK_PACKAGE_RELOCATABLE OFF)
# The libraries in the package are private, so it neither offers nor asks for any.
set(CPACK_RPM_PACKAGE_AUTOREQPROV no)
set(CPACK_RPM_PACKAGE_REQUIRES "glibc >= 2.34, nftables, wireguard-tools")
set(CPACK_RPM_USER_FILELIST "%config(noreplace) /etc/drover/droverd.yml")
set(CPACK_RPM_EXCLUDE_FROM_AUTO_FILELIST_ADDITION
    /usr/sbin /usr/libexec /usr/libexec/docker /usr/libexec/docker/cli-plugins /usr/lib/systemd /usr/lib/systemd/system
    /usr/share/man /usr/share/man/man5 /usr/share/man/man8 /usr/share/bash-completion /usr/share/bash-completion/completions)
# The files are stripped already, and rpmbuild's tools do not know those of another architecture.
set(CPACK_RPM_SPEC_MORE_DEFINE "%define __os_install_post %{nil}\n%define _build_id_links none")
set(CPACK_RPM_POST_INSTALL_SCRIPT_FILE ${CMAKE_CURRENT_LIST_DIR}/rpm-post)
set(CPACK_RPM_PRE_UNINSTALL_SCRIPT_FILE ${CMAKE_CURRENT_LIST_DIR}/rpm-preun)
