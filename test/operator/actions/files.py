"""Changes to the directories that stacks mount."""

from dataclasses import replace

from applications import Data
from choices import installed, live_host, one_of
from deploying import deploy, deployment_of, next_release
from planning import action

with_pages = installed("stack", lambda app: app.has_pages)


@action(app=with_pages, via=live_host)
def edit_page(world, app, via):
    deployment = deployment_of(world, app)
    deploy(world, deployment, replace(deployment.release, page=deployment.release.page + 1), via)


@action(app=with_pages, via=live_host)
def add_photo(world, app, via):
    deployment = deployment_of(world, app)
    release = replace(deployment.release, page=deployment.release.page + 1)
    world.shell.run(f"yes {release.page} | head -c 600000 >{app}/site/photo.jpg")
    deploy(world, deployment, release, via)


@action(weight=2, app=installed("stack", lambda app: app.data is Data.RELATIVE), file=one_of("rows", ".DS_Store"),
        via=live_host)
def leave_local_file(world, app, file, via):
    """A file appears in the local data directory for one deploy. `rows` is also the name of the live data."""
    deployment = deployment_of(world, app)
    world.shell.run(f"mkdir -p {app}/data && echo workstation >{app}/data/{file}")
    deploy(world, deployment, next_release(deployment), via, may_fail=file == "rows")
    world.shell.run(f"rm {app}/data/{file}")
    deployment.matches_files = False
