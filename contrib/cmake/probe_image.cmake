# The library drover-probe-image: a tar archive of operations/diagnosis/probe.c, linked statically, between the
# symbols droverProbeImage and droverProbeImageEnd.
add_executable(drover-probe operations/diagnosis/probe.c)
target_compile_options(drover-probe PRIVATE -Wall -Wextra $<$<BOOL:${DROVER_WERROR}>:-Werror>)
target_link_options(drover-probe PRIVATE -static -s)
set_target_properties(drover-probe PROPERTIES UNITY_BUILD OFF)

drover_embed_image(drover-probe droverProbeImage)
