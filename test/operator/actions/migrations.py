"""A migration that fails, and is undone together with its data."""

import yaml

from choices import host_of_whole_cluster
from planning import action
from verdicts import Violation


def deploy_schema(world, via, version, then):
    database = {"image": "${REGISTRY}/app:1", "init": True, "volumes": ["data:/data"],
                "command": ["sh", "-c", f"echo {version} >>/data/schema; {then}"],
                "deploy": {"update_config": {"monitor": "3s"}}}
    text = yaml.safe_dump({"services": {"db": database}, "volumes": {"data": {}}})
    world.shell.run(f"mkdir -p schema && cat >schema/compose.yaml <<'END'\n{text}END")
    return world.shell.attempt(f"(cd schema && on {via} docker drover stack deploy schema --snapshot)")


@action(via=host_of_whole_cluster)
def undo_migration(world, via):
    if (first := deploy_schema(world, via, "old", "exec sleep 1d")).status != 0:
        raise Violation("deploy", f"a correct deploy of schema failed with {first}")
    if deploy_schema(world, via, "new", "exit 1").status == 0:
        raise Violation("deploy", "the deploy of schema exited with 0, although its task fails")
    world.shell.run(f"on {via} docker drover stack rollback schema --with-data --force")
    task = f"$(on {via} docker ps --quiet --filter name=schema_db)"
    if set(lines := world.shell.run(f'on {via} docker exec "{task}" cat /data/schema').out.split()) != {"old"}:
        raise Violation("data", f"after the rollback with data, the schema has {lines}")
    world.shell.run(f"on {via} docker drover stack rm --force --volumes schema")
