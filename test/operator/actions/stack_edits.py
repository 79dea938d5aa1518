"""A project becomes a stack and is edited in a form, with the requests that the web UI sends."""

import json
import shlex

import yaml

from building import await_state
from choices import host_of_whole_cluster
from planning import action
from verdicts import Violation


def compose_file(version):
    web = {"image": "${REGISTRY}/app:1", "init": True, "volumes": ["data:/data"], "command": ["sleep", "1d"],
           "environment": {"VERSION": version}}
    return yaml.safe_dump({"services": {"web": web}, "volumes": {"data": {}}})


def post_deploy(world, via, query, **body):
    """The browser has no shell, so it sends the registry's address as a variable."""
    registry = world.shell.query('echo "$REGISTRY"').out.strip()
    data = shlex.quote(json.dumps({**body, "Variables": {"REGISTRY": registry}}))
    world.shell.run(f"on {via} docker drover api '/drover/stacks/notebook/deploy?{query}' --data {data}")


def await_version(world, via, version):
    task = f"$(on {via} docker ps --quiet --filter name=notebook_web)"
    command = f"""on {via} docker exec "{task}" sh -c 'echo $VERSION $(cat /data/row)'"""
    seen = await_state(world, "version", lambda: world.shell.query(command).out.split(),
                       lambda words: words[:1] == [version], f"the stack notebook must run version {version}")
    if seen[1:] != ["kept"]:
        raise Violation("data", "the stack notebook does not have the data of its Compose project")


@action(via=host_of_whole_cluster)
def convert_and_edit(world, via):
    original, edited = compose_file("first"), compose_file("edited")
    compose = f"cd notebook && on {via} docker compose"
    deploy = f"(cd notebook && on {via} docker drover stack deploy notebook)"
    world.shell.run(f"mkdir -p notebook && cat >notebook/compose.yaml <<'END'\n{original}END")
    world.shell.run(f"({compose} up --detach && on {via} docker exec notebook-web-1 sh -c 'echo kept >/data/row')")

    post_deploy(world, via, "resolve-image=local&without-project=1&dry-run=1", Files={"compose.yaml": original})
    world.shell.run(f"({compose} down)")
    post_deploy(world, via, "resolve-image=local", Files={"compose.yaml": original})
    await_version(world, via, "first")

    post_deploy(world, via, "resolve-image=changed", Files={"compose.yaml": edited},
                Unedited={"compose.yaml": original})
    await_version(world, via, "edited")
    if world.shell.attempt(deploy).status == 0:
        raise Violation("deploy", "a deploy of the outdated local file has discarded the edit")
    world.shell.run(f"on {via} docker drover stack export notebook --file compose.yaml >notebook/compose.yaml")
    world.shell.run(deploy)
    await_version(world, via, "edited")
    world.shell.run(f"on {via} docker drover stack rm --force --volumes notebook")
