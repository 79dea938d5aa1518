"""Compares what drover reports with what the observer and the engines show. Each function yields differences."""

import json

from verdicts import Violation

# These rules must not fire without a cause. The others depend on the machine's load, or resolve only after minutes.
CHECKED_RULES = ("node-down", "service-degraded", "quorum-lost", "engine-down", "mesh-down", "route-down",
                 "container-unhealthy")


def differences(world, sight, via):
    for compare in (services, stacks, routes, alerts):
        yield from compare(world, sight, via)


def listed(world, via, command):
    form = "json" if command.startswith("drover") else "'{{json .}}'"
    result = world.shell.query(f"on {via} docker {command} --format {form}")
    if result.status not in (0, 3):  # 3: the list is printed, and a node is down
        raise Violation("status", f"`docker {command}` on host {via} failed with {result}")
    return [json.loads(line) for line in result.out.splitlines()]


def stack_deployments(world):
    return {name: each for name, each in world.deployments.items() if each.tool == "stack"}


def services(world, sight, via):
    shown = {row["Name"]: row["Replicas"] for row in listed(world, via, "service ls")}
    for name, deployment in stack_deployments(world).items():
        actual = f"{sight.serving_replicas(name)}/{deployment.app.replicas}"
        if shown.get(f"{name}_web") != actual:
            yield f"`service ls` shows {shown.get(f'{name}_web')} for {name}_web, but {actual} tasks serve"


def stacks(world, sight, via):
    shown = {row["Name"]: row for row in listed(world, via, "drover stack ls")}
    for name, deployment in stack_deployments(world).items():
        states = {each["Name"]: each["State"] for each in shown.get(name, {}).get("Services", [])}
        is_ready = bool(states) and set(states.values()) == {"ready"}
        is_complete = sight.serving_replicas(name) == deployment.app.replicas
        # After a failed deploy, a stack may show the failure although its previous version serves.
        if is_ready != is_complete and (is_ready or not deployment.has_failed):
            yield f"`stack ls` shows {states} for {name}, and {sight.serving_replicas(name)} of its tasks serve"


def is_active(route):
    if "State" not in route:  # an earlier release, whose UI judges in this way
        return bool(route["Servers"]) and not route.get("Error")
    return route["State"] in ("active", "degraded")


def routes(world, sight, via):
    shown = listed(world, via, "drover lb ls")
    for name in [*world.deployments, *world.dead_routes]:
        rows = [row for row in shown if row["Rule"] == f"host={name}.test"]
        serves = name in world.deployments and sight.serves(name)
        if any(map(is_active, rows)) != serves:
            yield f"the route of {name} {'serves' if serves else 'does not serve'}, but `lb ls` shows {rows}"


def alerts(world, sight, via):
    firing = {(row["Rule"], row["Object"]) for row in listed(world, via, "drover alert ls")}
    expected = {("service-degraded", f"{name}_web") for name, each in stack_deployments(world).items()
                if sight.serving_replicas(name) < each.app.replicas}
    expected |= {("route-down", name) for name in world.dead_routes}
    expected |= {("container-unhealthy", name) for name in world.unhealthy}
    # The alerts of a lost node's containers are hidden, and a route whose containers have stopped needs none.
    optional = {(rule, name) for rule, name in expected if world.lost and rule in ("route-down", "container-unhealthy")}
    optional |= {("route-down", f"{name}/{name}") for name in world.deployments if not sight.serves(name)}
    if world.lost:
        expected.add(("node-down", world.node_name(world.lost)))
    for rule, subject in sorted(expected - optional - firing):
        yield f"the alert {rule} does not fire for {subject}"
    for rule, subject in sorted(firing - expected - optional):
        if rule in CHECKED_RULES:
            yield f"the alert {rule} fires for {subject} without a cause"
