# The library drover-pause-image: a tar archive of docker/pause.c, linked statically, between the
# symbols droverPauseImage and droverPauseImageEnd.
add_executable(drover-pause docker/pause.c)
target_link_options(drover-pause PRIVATE -static -s)
set_target_properties(drover-pause PROPERTIES UNITY_BUILD OFF)

drover_embed_image(drover-pause droverPauseImage)
