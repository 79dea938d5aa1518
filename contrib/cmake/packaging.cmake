# What is installed beside droverd, and the Debian package made of it (contrib/package). The scripts that the package runs are in contrib/packaging.

set(DROVER_MAINTAINER "The drover authors <drover@drover.invalid>" CACHE STRING
    "who the Debian package says maintains it")

# compressed(NAME FILE): makes generated/NAME, the file compressed as Debian wants documents.
find_program(GZIP gzip REQUIRED)
set(GENERATED ${CMAKE_CURRENT_BINARY_DIR}/packaging)
file(MAKE_DIRECTORY ${GENERATED})
function(compressed name file)
  execute_process(COMMAND ${GZIP} -9nc ${file} OUTPUT_FILE ${GENERATED}/${name}
                  COMMAND_ERROR_IS_FATAL ANY)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
endfunction()

include(runtime)

foreach(page droverd.8 droverd.yml.5)
  string(REGEX MATCH "[0-9]$" section ${page})
  configure_file(docs/${page}.in ${GENERATED}/${page} @ONLY)
  compressed(${page}.gz ${GENERATED}/${page})
  install(FILES ${GENERATED}/${page}.gz DESTINATION ${CMAKE_INSTALL_MANDIR}/man${section})
endforeach()
install(FILES contrib/completion/droverd.bash RENAME droverd
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(FILES contrib/completion/drover.bash RENAME drover
        DESTINATION ${CMAKE_INSTALL_DATADIR}/bash-completion/completions)
install(PROGRAMS contrib/drain DESTINATION ${CMAKE_INSTALL_DATADIR}/drover)
install(PROGRAMS contrib/rancher-compose DESTINATION ${CMAKE_INSTALL_BINDIR})

file(CREATE_LINK ../libexec/docker/cli-plugins/docker-drover ${GENERATED}/drover SYMBOLIC)
install(FILES ${GENERATED}/drover DESTINATION ${CMAKE_INSTALL_BINDIR})

install(FILES README.md DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover)
install(DIRECTORY docs DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover PATTERN "*.in" EXCLUDE)
install(FILES contrib/systemd/droverd.service contrib/systemd/droverd.socket
              contrib/systemd/drover-drain.service contrib/systemd/drover-dns-helper.socket
              contrib/systemd/drover-dns-helper@.service contrib/systemd/drover-policy.service
        DESTINATION lib/systemd/system)
install(FILES contrib/packaging/lintian-overrides RENAME drover
        DESTINATION ${CMAKE_INSTALL_DATADIR}/lintian/overrides)

# droverd looks for its settings in /etc wherever it is installed. What is there is the
# administrator's and stays.
install(CODE "
  set(settings \$ENV{DESTDIR}/etc/drover/droverd.yml)
  if(NOT EXISTS \${settings})
    file(INSTALL \"${CMAKE_CURRENT_SOURCE_DIR}/contrib/droverd.yml\"
         DESTINATION /etc/drover)
  endif()")

set(CPACK_GENERATOR DEB)
set(CPACK_PACKAGE_NAME drover)
set(CPACK_PACKAGE_VENDOR "The drover authors")
set(CPACK_PACKAGE_DESCRIPTION_SUMMARY "Docker Engine API for one host or a cluster of hosts")
set(CPACK_PACKAGE_DESCRIPTION
"droverd runs on each host beside Docker Engine and serves the Docker API, so
that the hosts look like one Docker to the docker command, Compose and other
clients. It adds placement, overlay networks, DNS, load balancing and failover,
without dedicated managers or a database. The package includes the Docker CLI
plugin 'docker drover', a web UI, rancher-compose and the manual.")
set(CPACK_PACKAGING_INSTALL_PREFIX /usr)
set(CPACK_STRIP_FILES ON)
set(CPACK_PACKAGE_CHECKSUM SHA256)
set(CPACK_DEBIAN_FILE_NAME DEB-DEFAULT)
set(CPACK_DEBIAN_PACKAGE_VERSION ${PROJECT_VERSION})
set(CPACK_DEBIAN_PACKAGE_RELEASE 1)
set(CPACK_DEBIAN_PACKAGE_MAINTAINER ${DROVER_MAINTAINER})
set(CPACK_DEBIAN_PACKAGE_SECTION admin)
set(CPACK_DEBIAN_PACKAGE_PRIORITY optional)
set(CPACK_DEBIAN_PACKAGE_SHLIBDEPS ON)
set(CPACK_DEBIAN_PACKAGE_DEPENDS "nftables, tzdata, wireguard-tools")
set(CPACK_DEBIAN_PACKAGE_RECOMMENDS "docker.io | docker-ce, wireguard-go, haproxy, dehydrated, curl, python3-yaml")
string(APPEND CPACK_DEBIAN_PACKAGE_RECOMMENDS ", openssh-client, ca-certificates, git")
set(CPACK_DEBIAN_PACKAGE_SUGGESTS "python3-boto3, python3-dnspython")
# contrib/install-deps provides these programs where the distribution's are too old.
set(bundled /usr/local/libexec/drover)
foreach(program ${bundled}/restic ${bundled}/wireguard-go)
  if(EXISTS ${program})
    install(PROGRAMS ${program} DESTINATION libexec/drover)
    install(FILES ${program}.copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover)
  endif()
endforeach()
if(NOT EXISTS ${bundled}/restic)
  string(APPEND CPACK_DEBIAN_PACKAGE_RECOMMENDS ", restic (>= 0.17.1)")
endif()
if(EXISTS ${bundled}/python)
  install(DIRECTORY ${bundled}/python DESTINATION libexec/drover PATTERN __pycache__ EXCLUDE)
  install(FILES ${bundled}/lexicon.copyright DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover)
  string(APPEND CPACK_DEBIAN_PACKAGE_SUGGESTS ", python3-bs4, python3-cryptography, python3-pyotp, python3-tldextract")
else()
  string(APPEND CPACK_DEBIAN_PACKAGE_SUGGESTS ", lexicon")
endif()
set(CPACK_DEBIAN_PACKAGE_CONTROL_STRICT_PERMISSION ON)
foreach(part postinst prerm postrm conffiles)
  list(APPEND CPACK_DEBIAN_PACKAGE_CONTROL_EXTRA
       ${CMAKE_CURRENT_SOURCE_DIR}/contrib/packaging/${part})
endforeach()

# Debian policy wants the licence and a changelog of the package in its documents.
string(TIMESTAMP PACKAGE_DATE "%a, %d %b %Y %H:%M:%S +0000" UTC)
configure_file(contrib/packaging/changelog.in ${GENERATED}/changelog.Debian @ONLY)
compressed(changelog.Debian.gz ${GENERATED}/changelog.Debian)
compressed(changelog.gz ${CMAKE_CURRENT_SOURCE_DIR}/CHANGELOG.md)
install(FILES contrib/packaging/copyright ${GENERATED}/changelog.Debian.gz
              ${GENERATED}/changelog.gz
        DESTINATION ${CMAKE_INSTALL_DATADIR}/doc/drover)

include(CPack)
