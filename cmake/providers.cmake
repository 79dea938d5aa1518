# The providers of pools and zones, which droverd looks for in its own directory and in
# ../libexec/drover.
add_custom_command(TARGET droverd POST_BUILD VERBATIM
                   COMMAND ln -sfn ${CMAKE_CURRENT_SOURCE_DIR}/contrib/providers providers)
