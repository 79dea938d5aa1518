"""docker service, secret, config and stack against any node of a cluster."""

import json
import subprocess
import threading
import time

import docker as docker_py
import pytest
from harness.ansible import play
from harness.engine import at_once, wait_until
from harness.services import ask, await_running, cleaned, inspect, running, service, tasks, update_state

# Says its host's name to whoever asks at port 8000, and stops at once.
WEB = ("sh", "-c", "mkdir -p /w && hostname >/w/index.html && exec httpd -f -p 8000 -h /w")

# The same, after a second.
SLOW = r"""
mkdir -p /w/cgi-bin
printf '#!/bin/sh\necho Content-Type: text/plain; echo; sleep 1; hostname\n' >/w/cgi-bin/slow
chmod +x /w/cgi-bin/slow
exec httpd -f -p 8000 -h /w
"""


@pytest.fixture(autouse=True)
def nothing_left(cluster):
    with cleaned(cluster):
        yield


def test_tasks_run_on_all_nodes_and_are_seen_from_each(cluster):
    one, two, three = cluster
    service(one, "web", replicas=3)
    found = await_running(two, "web", 3)
    assert {each["NodeID"] for each in found.values()} == {each.id() for each in cluster}
    assert two.docker("service", "ls", "--format", "{{.Name}} {{.Replicas}}") == "web 3/3"
    at_once(lambda: len(three.docker("ps", "--quiet").split()) == 3)
    names = three.docker("ps", "--format", "{{.Names}}").split()
    assert sorted(name.rsplit(".", 1)[0] for name in names) == ["web.1", "web.2", "web.3"]
    for each in cluster:
        assert each.docker("exec", names[0], "echo", "hi") == "hi"
    shown = json.loads(two.docker("inspect", names[0]))[0]["Config"]["Labels"]
    assert shown["com.docker.swarm.service.name"] == "web" and shown["com.docker.swarm.task.name"] == names[0]

    three.docker("service", "scale", "--detach", "web=5")
    more = await_running(one, "web", 5)
    assert all(more[slot]["ID"] == found[slot]["ID"] for slot in found)
    two.docker("service", "scale", "--detach", "web=1")
    await_running(three, "web", 1)
    wait_until(lambda: len(one.containers()) == 1, what="the others are gone")


def test_one_that_ends_is_followed_by_another(cluster):
    one, two, _ = cluster
    service(one, "web", "--restart-delay", "1s", replicas=2)
    before = await_running(two, "web", 2)
    two.docker("rm", "--force", before[1]["Status"]["ContainerStatus"]["ContainerID"])
    wait_until(lambda: running(one, "web").get(1, before[1])["ID"] != before[1]["ID"], what="another one runs")
    assert running(one, "web")[2]["ID"] == before[2]["ID"]
    listed = ("service", "ps", "web", "--format", "{{.Name}} {{.CurrentState}} {{.Error}}")
    at_once(lambda: "web.1 Failed" in two.docker(*listed), lambda: two.docker(*listed))


def test_a_published_port_answers_everywhere_for_all_tasks(cluster):
    one, two, _ = cluster
    service(two, "web", "--publish", "8088:8000", replicas=5, command=WEB)
    await_running(one, "web", 5)
    for node in cluster:
        wait_until(lambda: len(set(ask(node.host, "http://127.0.0.1:8088/", 20)) - {""}) == 5, what=node.name)
        other = cluster[(node.host.number) % 3].host.address
        at_once(lambda: ask(node.host, f"http://{other}:8088/") != [""])
    # Any node says whose the port is.
    taken = one.cli("service", "create", "--detach", "--name", "other", "--publish", "8088:80", "busybox")
    assert taken.returncode != 0 and b"already in use by service 'web'" in taken.stderr
    assert two.docker("ps", "--format", "{{.Ports}}").strip() == ""
    # Which port is published is no matter of the tasks.
    before = running(one, "web")
    one.docker("service", "update", "--detach", "--publish-add", "8089:8000", "web")
    wait_until(lambda: ask(two.host, "http://127.0.0.1:8089/") != [""], what="the new port")
    assert {each["ID"] for each in running(one, "web").values()} == {each["ID"] for each in before.values()}


def test_clients_meet_the_same_task_again_if_that_is_asked_for(cluster):
    one, two, three = cluster
    service(two, "web", "--publish", "8088:8000", "--container-label", "io.drover.publish.balance=source",
            replicas=3, command=WEB)  # fmt: skip
    await_running(one, "web", 3)
    url = "http://127.0.0.1:8088/"

    def met(client):
        return set(ask(three.host, f"--interface 127.0.0.{client} {url}", 4)) - {""}

    wait_until(lambda: len(set.union(*(met(client) for client in range(1, 9)))) == 3, what="all tasks answer")
    assert all(len(met(client)) == 1 for client in range(1, 9))


@pytest.mark.alone
def test_an_update_replaces_tasks_without_a_failed_request(cluster, note):
    one, two, _ = cluster
    service(one, "web", "--publish", "8090:8000", "--update-order", "start-first", "--update-parallelism", "2",
            "--health-cmd", "wget -qO- 127.0.0.1:8000", "--health-interval", "200ms", replicas=6, command=WEB)  # fmt: skip
    before = await_running(one, "web", 6)
    wait_until(lambda: ask(two.host, "http://127.0.0.1:8090/") != [""], what="the port")
    answers, stop = [], threading.Event()

    def load():
        while not stop.is_set():
            answers.extend(ask(two.host, "http://127.0.0.1:8090/", 20))

    asking = threading.Thread(target=load)
    asking.start()
    try:
        two.docker("service", "update", "--detach", "--env-add", "VERSION=2", "web")
        wait_until(lambda: update_state(one, "web") == "completed", 60, what="the update")
    finally:
        stop.set()
        asking.join()
    after = running(one, "web")
    assert not {each["ID"] for each in before.values()} & {each["ID"] for each in after.values()}
    note(f"a rolling update of 6 tasks: {answers.count('')} of {len(answers)} requests failed")
    assert answers.count("") == 0 and len(answers) > 100


def test_a_task_answers_other_hosts_before_it_stops(cluster):
    one, two, _ = cluster
    service(one, "web", "--publish", "8090:8000", "--constraint", f"node.id=={two.id()}", command=("sh", "-c", SLOW))
    (task,) = await_running(one, "web", 1).values()
    url = "http://127.0.0.1:8090/cgi-bin/slow"
    name = task["Status"]["ContainerStatus"]["ContainerID"][:12]
    wait_until(lambda: ask(one.host, url) == [name], what="the port")
    time.sleep(1.5)  # for the fast path between hosts
    answers = []
    asking = threading.Thread(target=lambda: answers.extend(ask(one.host, url, timeout=5)))
    asking.start()
    time.sleep(0.3)
    one.docker("service", "scale", "--detach", "web=0")
    asking.join()
    assert answers == [name]


def test_a_bad_update_goes_back_by_itself(cluster):
    one, two, three = cluster
    # The CLI waits for the update's monitor period, so the rollback's must be shorter.
    service(one, "web", "--update-failure-action", "rollback", "--update-monitor", "2s", "--rollback-monitor", "1s",
            replicas=3)
    before = await_running(two, "web", 3)
    done = three.cli("service", "update", "--args", "no-such-command", "web")
    assert done.returncode == 0 and b"rollback" in done.stdout, done
    assert update_state(two, "web") == "rollback_completed"
    after = await_running(one, "web", 3)
    kept = {each["ID"] for each in before.values()} & {each["ID"] for each in after.values()}
    assert len(kept) == 2, "who was not replaced goes on"
    assert inspect(one, "web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"] == ["sleep", "1d"]
    three.docker("service", "update", "--detach", "--args", "sleep 2d", "web")
    wait_until(lambda: update_state(one, "web") == "completed", 40, what="a good one")
    two.docker("service", "rollback", "--detach", "web")
    wait_until(lambda: update_state(one, "web") == "rollback_completed", 40, what="and back")
    assert inspect(one, "web")["Spec"]["TaskTemplate"]["ContainerSpec"]["Args"] == ["sleep", "1d"]


def test_of_two_who_update_at_once_one_is_refused(cluster):
    one, two, _ = cluster
    service(one, "web")
    await_running(one, "web", 1)
    found = inspect(one, "web")
    spec = found["Spec"]
    answers = []

    def update(node, label):
        body = spec | {"Labels": {"by": label}}
        answers.append(node.api.post(f"/services/web/update?version={found['Version']['Index']}", body))

    both = [threading.Thread(target=update, args=each) for each in ((one, "one"), (two, "two"))]
    for each in both:
        each.start()
    for each in both:
        each.join()
    assert sorted(each.status for each in answers) == [200, 500]
    assert any("update out of sequence" in each.body.decode() for each in answers)


def test_constraints_are_met_or_said(cluster):
    one, two, three = cluster
    service(one, "picky", "--constraint", "node.labels.disk==ssd")
    wait_until(lambda: any("Err" in each["Status"] for each in tasks(two, "picky")), what="the reason")
    (task,) = tasks(two, "picky")
    assert task["Status"]["State"] == "pending"
    assert task["Status"]["Err"] == "no suitable node (scheduling constraints not satisfied on 3 nodes)"
    one.docker("node", "update", "--label-add", "disk=ssd", three.name)
    try:
        found = await_running(one, "picky", 1)
        assert found[1]["NodeID"] == three.id()
    finally:
        one.docker("node", "update", "--label-rm", "disk", three.name)
    wait_until(lambda: not running(one, "picky"), 20, what="it has to leave")
    service(one, "work", "--constraint", "node.role==worker", "--constraint", f"node.hostname!={one.name}", replicas=4)
    found = await_running(one, "work", 4)
    assert one.id() not in {each["NodeID"] for each in found.values()}
    wrong = one.cli("service", "create", "--constraint", "node.colour==red", "busybox")
    assert wrong.returncode != 0 and b"node.colour" in wrong.stderr


def test_a_global_service_is_on_each_node_but_drained_ones(cluster):
    one, two, three = cluster
    service(one, "agent", "--mode", "global")
    assert set(await_running(two, "agent", 3)) == {each.id() for each in cluster}
    two.docker("node", "update", "--availability", "drain", three.name)
    try:
        assert set(await_running(two, "agent", 2)) == {one.id(), two.id()}
    finally:
        two.docker("node", "update", "--availability", "active", three.name)
    await_running(two, "agent", 3)


def test_jobs_run_to_their_end(cluster):
    one, two, _ = cluster
    body = {"Name": "job", "Mode": {"ReplicatedJob": {"MaxConcurrent": 2, "TotalCompletions": 4}},
            "TaskTemplate": {"ContainerSpec": {"Image": "busybox", "Args": ["sleep", "0.3"]}}}  # fmt: skip
    assert one.api.post("/services/create", body).status == 201

    def status():
        return two.api.get("/services?status=1").json()[0]["ServiceStatus"]

    wait_until(lambda: status()["CompletedTasks"] == 4, 30, what="all are complete")
    assert len(tasks(two, "job")) == 4 and status()["RunningTasks"] == 0

    # An update without a change runs the job again.
    def containers():
        return {each["Status"].get("ContainerStatus", {}).get("ContainerID") for each in tasks(two, "job")} - {None, ""}

    before = containers()
    one.docker("service", "update", "--detach", "job")
    wait_until(lambda: len(containers() - before) == 4, 30, what="four new containers")


def test_a_stack_with_secrets_and_configs(cluster, tmp_path):
    one, two, three = cluster
    (tmp_path / "pw").write_text("s3cret")
    (tmp_path / "conf").write_text("slot={{.Task.Slot}} env={{env \"MODE\"}} pw={{secret \"pw\"}}")
    (tmp_path / "stack.yml").write_text("""
version: "3.8"
services:
  web:
    image: busybox
    command: sh -c "cp /etc/app.conf /tmp/; exec httpd -f -p 8000 -h /tmp"
    init: true
    environment: {MODE: test}
    ports: ["8091:8000"]
    networks: [back]
    secrets: [{source: pw, target: pw, uid: "33", mode: 0400}]
    configs: [{source: conf, target: /etc/app.conf}]
    deploy: {replicas: 4}
  api:
    image: busybox
    command: sleep 1d
    init: true
    networks: [back]
    deploy: {mode: global}
networks: {back: {}}
secrets: {pw: {file: ./pw}}
configs: {conf: {file: ./conf, template_driver: golang}}
""")
    two.docker("stack", "deploy", "--compose-file", str(tmp_path / "stack.yml"), "shop")
    web, api = await_running(one, "shop_web", 4), await_running(three, "shop_api", 3)
    assert one.docker("stack", "ls", "--format", "{{.Name}} {{.Services}}") == "shop 2"
    container = web[3]["Status"]["ContainerStatus"]["ContainerID"]
    assert one.docker("exec", container, "cat", "/run/secrets/pw") == "s3cret"
    assert one.docker("exec", container, "stat", "-c", "%u %a", "/run/secrets/pw") == "33 400"
    at_once(lambda: one.cli("exec", container, "cat", "/tmp/app.conf").stdout.rstrip() == b"slot=3 env=test pw=s3cret")
    other = next(iter(api.values()))["Status"]["ContainerStatus"]["ContainerID"]
    at_once(lambda: b"env=test" in two.cli("exec", other, "wget", "-qO-", "http://web:8000/app.conf").stdout)
    # Neither the containers nor the services tell it.
    assert "s3cret" not in one.docker("inspect", container) and "s3cret" not in one.docker("secret", "inspect", "shop_pw")
    assert "s3cret" not in json.dumps(inspect(one, "shop_web")) and "s3cret" not in one.log()

    before = json.dumps([inspect(one, each)["Spec"] for each in ("shop_web", "shop_api")])
    three.docker("stack", "deploy", "--compose-file", str(tmp_path / "stack.yml"), "shop")
    assert json.dumps([inspect(two, each)["Spec"] for each in ("shop_web", "shop_api")]) == before
    assert {each["ID"] for each in await_running(one, "shop_web", 4).values()} == {each["ID"] for each in web.values()}
    used = one.cli("secret", "rm", "shop_pw")
    assert used.returncode != 0 and b"in use by the following service: shop_web" in used.stderr
    one.docker("stack", "rm", "shop")
    assert two.api.get("/networks/shop_back").status == 404
    # And again at once.
    two.docker("stack", "deploy", "--compose-file", str(tmp_path / "stack.yml"), "shop")
    await_running(one, "shop_web", 4)
    one.docker("stack", "rm", "shop")


def test_logs_of_all_tasks_come_as_one(cluster):
    one, two, three = cluster
    service(one, "talk", replicas=3, command=("sh", "-c", "i=0; while sleep 0.2; do i=$((i+1)); echo line $i; done"))
    await_running(two, "talk", 3)
    wait_until(lambda: len(three.docker("service", "logs", "--tail", "2", "talk").splitlines()) == 6, what="two each")
    lines = three.docker("service", "logs", "--timestamps", "talk").splitlines()
    assert {line.split("@")[0].split()[-1][:6] for line in lines} == {"talk.1", "talk.2", "talk.3"}
    assert {name.name for name in cluster} == {line.split("@")[1].split()[0] for line in lines}
    times = [line.split()[0] for line in lines]
    assert times == sorted(times)
    follower = subprocess.Popen(["docker", "service", "logs", "--follow", "--tail", "0", "talk"], env=two.api.env(),
                                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)  # fmt: skip
    try:
        seen = {follower.stdout.readline()[:6]}  # it follows before the fourth task exists
        one.docker("service", "scale", "--detach", "talk=4")
        for line in follower.stdout:
            seen.add(line[:6])
            if len(seen) == 4:
                break
    finally:
        follower.kill()
        follower.wait()
    assert seen == {f"talk.{i}" for i in range(1, 5)}


def test_events_tell_of_services(cluster):
    one, two, three = cluster
    # The program may be connected only after the first one.
    watcher = subprocess.Popen(["timeout", "30", "docker", "events", "--since", f"{time.time():.3f}", "--filter",
                                "type=service", "--format", "{{json .}}"], env=three.api.env(),
                               stdout=subprocess.PIPE, text=True)  # fmt: skip
    try:
        service(one, "web")
        await_running(one, "web", 1)
        two.docker("service", "scale", "--detach", "web=2")
        # Who hears of two changes at once tells of the last one.
        wait_until(lambda: inspect(three, "web")["Spec"]["Mode"]["Replicated"]["Replicas"] == 2, what="it is known")
        one.docker("service", "rm", "web")
        events = [json.loads(watcher.stdout.readline()) for _ in range(3)]
    finally:
        watcher.terminate()
        watcher.wait()
    assert [each["Action"] for each in events] == ["create", "update", "remove"]
    assert events[1]["Actor"]["Attributes"]["replicas.new"] == "2" and events[0]["scope"] == "swarm"


def test_docker_py_finds_what_it_expects(cluster):
    one, two, _ = cluster
    client = docker_py.DockerClient(base_url=f"unix://{two.socket}")
    secret = client.secrets.create(name="pw", data=b"s3cret", labels={"a": "b"})
    assert client.secrets.list(filters={"name": "pw"})[0].id == secret.id and secret.name == "pw"
    made = client.services.create("busybox", command=["sleep", "1d"], name="py", labels={"tier": "front"}, init=True,
                                  mode=docker_py.types.ServiceMode("replicated", 2),
                                  secrets=[docker_py.types.SecretReference(secret.id, "pw")])  # fmt: skip
    await_running(one, "py", 2)
    assert [each.id for each in client.services.list(filters={"label": "tier=front"})] == [made.id]
    assert len(made.tasks({"desired-state": "running"})) == 2
    before = {each["ID"] for each in running(one, "py").values()}
    assert made.scale(3)
    assert before < {each["ID"] for each in await_running(one, "py", 3).values()}, "none was replaced"
    made.reload()
    assert made.update(labels={"tier": "back"})
    made.reload()
    assert made.force_update()
    wait_until(lambda: update_state(one, "py") == "completed", 60, what="the forced update")
    assert client.services.get("py").attrs["Spec"]["Labels"] == {"tier": "back"}
    with pytest.raises(docker_py.errors.APIError):
        secret.remove()
    assert made.remove() and secret.remove()
    with pytest.raises(docker_py.errors.NotFound):
        client.services.get("py")
    client.close()


def test_ten_thousand_tasks_that_nobody_takes_disturb_nobody(cluster):
    one, two, _ = cluster
    service(one, "many", "--constraint", "node.labels.none==1", replicas=10_000)
    wait_until(lambda: len(tasks(two, "many")) == 10_000, 60, every=1, what="they are known")
    service(two, "web", replicas=3)
    await_running(one, "web", 3, timeout=20)
    one.docker("service", "scale", "--detach", "many=1")
    wait_until(lambda: len(tasks(two, "many")) == 1, 60, every=1, what="they are gone")


def test_tasks_are_on_all_their_networks(cluster):
    one, two, _ = cluster
    for name in ("front", "back"):
        two.docker("network", "create", "--driver", "overlay", name)
    service(one, "db", "--network", "back", command=WEB)
    service(one, "proxy", "--network", "front", "--network", "name=back,alias=gate", replicas=2)
    service(one, "page", "--network", "front")
    proxy, page = await_running(two, "proxy", 2), await_running(two, "page", 1)
    await_running(two, "db", 1)
    assert {each["Network"]["Spec"]["Name"] for each in proxy[1]["NetworksAttachments"]} == {"front", "back"}
    container = proxy[1]["Status"]["ContainerStatus"]["ContainerID"]
    wait_until(lambda: one.cli("exec", container, "wget", "-qO-", "http://db:8000/").returncode == 0, what="by its name")
    outside = page[1]["Status"]["ContainerStatus"]["ContainerID"]
    assert one.cli("exec", outside, "timeout", "2", "wget", "-qO-", "http://db:8000/").returncode != 0
    assert one.docker("exec", outside, "nslookup", "tasks.proxy").count("Address") == 3


def test_a_service_is_reached_at_one_address_while_its_tasks_are_replaced(cluster, note):
    one, two, _ = cluster
    one.docker("network", "create", "--driver", "overlay", "fixed")
    service(one, "web", "--network", "fixed", "--update-order", "start-first",
            "--health-cmd", "wget -qO- 127.0.0.1:8000", "--health-interval", "200ms", replicas=3, command=WEB)  # fmt: skip
    service(one, "client", "--network", "fixed", replicas=3)
    before, clients = await_running(two, "web", 3), await_running(two, "client", 3)
    address = inspect(two, "web")["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
    containers = [each["Status"]["ContainerStatus"]["ContainerID"] for each in clients.values()]
    for each in containers:
        assert f"Address: {address}" in two.docker("exec", each, "nslookup", "web")
    # One that asks its own service meets itself.
    service(one, "alone", "--network", "fixed", command=WEB)
    alone = await_running(two, "alone", 1)[1]["Status"]["ContainerStatus"]["ContainerID"]
    wait_until(lambda: one.cli("exec", alone, "wget", "-qO-", "http://alone:8000/").returncode == 0, what="itself")
    # Like a server that looks a name up once, when it starts.
    ask_on = "while [ ! -e /stop ]; do timeout 5 wget -qO- http://$0:8000/ || echo failed; done"
    asking = [two.api.popen("exec", each, "sh", "-c", ask_on, address, stdout=subprocess.PIPE, text=True)
              for each in containers]  # fmt: skip
    try:
        two.docker("service", "update", "--detach", "--env-add", "VERSION=2", "web")
        wait_until(lambda: update_state(one, "web") == "completed", 60, what="the update")
    finally:
        for each in containers:
            two.docker("exec", each, "touch", "/stop")
    after = running(one, "web")
    hosts = {task["Status"]["ContainerStatus"]["ContainerID"][:12] for task in [*before.values(), *after.values()]}
    for each in asking:
        answers = each.communicate(timeout=20)[0].split()
        note(f"by the service's address: {answers.count('failed')} of {len(answers)} requests failed")
        assert set(answers) == hosts


def test_a_second_run_of_ansible_changes_nothing(cluster, config_dir):
    one, two, three = cluster
    try:
        made = play(two.api, "services.yml", config_dir, node=three.name)
        assert len(made) == 6, list(made)
        before = {each["ID"] for each in await_running(one, "itest-web", 2).values()}
        assert play(one.api, "services.yml", config_dir, node=three.name) == {}
        assert {each["ID"] for each in running(one, "itest-web").values()} == before
        assert one.docker("node", "ps", three.name, "--format", "{{.Name}}").count("itest-web") == 2
    finally:
        one.docker("node", "update", "--label-rm", "itest", three.name)


def test_what_services_have_no_words_for_a_label_says(cluster):
    one, two, _ = cluster
    more = json.dumps({"ShmSize": 33554432, "PidMode": "host"})
    service(one, "probe", "--container-label", f"io.drover.host-config={more}")
    task = await_running(two, "probe", 1)[1]
    host = json.loads(one.docker("inspect", task["Status"]["ContainerStatus"]["ContainerID"]))[0]["HostConfig"]
    assert host["ShmSize"] == 33554432 and host["PidMode"] == "host"
    for label, words in (("io.drover.host-config=[]", b"JSON object"), ("io.drover.nod=a", b"io.drover.node")):
        wrong = one.cli("service", "create", "--detach", "--container-label", label, "busybox")
        assert wrong.returncode != 0 and words in wrong.stderr, wrong.stderr
    wrong = one.cli("service", "create", "--detach", "--env", "A={{.Task.Colour}}", "busybox")
    assert wrong.returncode != 0 and b".Task.Colour" in wrong.stderr


def test_large_specs_are_taken_up_to_a_limit(cluster):
    one, two, _ = cluster
    body = {"Name": "large", "Mode": {"Replicated": {"Replicas": 1}},
            "TaskTemplate": {"ContainerSpec": {"Image": "busybox", "Args": ["sleep", "1d"], "Init": True}}}  # fmt: skip
    container = body["TaskTemplate"]["ContainerSpec"]
    container["Env"] = [f"V{number}={'x' * 1000}" for number in range(100)]
    assert one.api.post("/services/create", body).status == 201
    await_running(two, "large", 1)
    container["Env"] *= 100
    refused = one.api.post("/services/create", body | {"Name": "huge"})
    assert refused.status in (400, 413), refused.body[:200]
    assert two.api.get("/services/huge").status == 404


def test_tasks_log_as_the_cluster_says_and_tell_their_process(cluster):
    one, two, _ = cluster
    swarm = one.api.get("/swarm").json()
    log = {"Name": "local", "Options": {"max-size": "5m"}}
    change = f"/swarm/update?version={swarm['Version']['Index']}"
    assert one.api.post(change, swarm["Spec"] | {"TaskDefaults": {"LogDriver": log}}).status == 200
    wait_until(lambda: two.api.get("/swarm").json()["Spec"]["TaskDefaults"].get("LogDriver") == log, what="known")
    service(two, "plain", replicas=1)
    service(one, "own", "--log-driver", "json-file", replicas=1)
    for name, driver in (("plain", "local"), ("own", "json-file")):
        task = await_running(two, name, 1)[1]
        container = two.api.get(f"/containers/{task['Status']['ContainerStatus']['ContainerID']}/json").json()
        assert container["HostConfig"]["LogConfig"]["Type"] == driver
        shown = one.api.get(f"/tasks/{task['ID']}").json()
        assert shown["Status"]["ContainerStatus"]["PID"] == container["State"]["Pid"] > 0
