# The providers of pools and zones, which droverd looks for in its own directory and in
# ../libexec/drover.
add_custom_command(TARGET droverd POST_BUILD VERBATIM
                   COMMAND ln -sfn ${CMAKE_CURRENT_SOURCE_DIR}/contrib/providers providers)

set(provider_directory libexec/drover/providers)
install(PROGRAMS contrib/providers/aws contrib/providers/lexicon contrib/providers/machine
                 contrib/providers/route53
        DESTINATION ${provider_directory})
install(FILES contrib/providers/drover_aws.py contrib/providers/drover_provider.py
        DESTINATION ${provider_directory})
