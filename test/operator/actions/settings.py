"""Settings of the whole cluster, which change beside running applications."""

import json

from building import await_state
from choices import host_of_whole_cluster, one_of
from planning import action
from verdicts import Violation
from world import HOSTS


def value_on(world, host, name):
    listed = json.loads(world.shell.query(f"on {host} docker drover api /drover/settings").out)
    return next(each.get("Value") for each in listed["Settings"] if each["Name"] == name)


@action(setting=one_of("overcommit_percent=150", "lb_trusted_proxies=192.0.2.0/24"), via=host_of_whole_cluster)
def change_setting(world, setting, via):
    """A node whose droverd is down meanwhile must follow."""
    name, value = setting.split("=")
    absent = via % len(HOSTS) + 1
    world.shell.run(f"stop_droverd {absent} KILL")
    await_state(world, "command", lambda: world.shell.attempt(f"on {via} docker drover config set {setting}"),
                lambda result: result.status == 0, "two of three nodes must be able to change a setting")
    world.shell.run(f"boot {absent} && await_nodes")
    await_state(world, "status", lambda: [value_on(world, host, name) for host in HOSTS],
                lambda values: set(values) == {value}, f"every node must have {setting}")
    world.shell.run(f"on {absent} docker drover config unset {name}")


@action(setting=one_of("lb_entrypoints=web=eighty", "web_listen=:80", "acme_sever=x"), via=host_of_whole_cluster)
def mistype_setting(world, setting, via):
    if world.shell.attempt(f"on {via} docker drover config set {setting}").status == 0:
        raise Violation("command", f"the setting {setting} was accepted")
