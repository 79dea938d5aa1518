"""Services while nodes fail: whoever drives them, hosts, and all droverds at once."""

import os
import signal
import subprocess
import threading
import time

import pytest
from harness.cluster import await_agreement
from harness.engine import wait_until
from harness.services import ask, await_running, cleaned, inspect, running, service, tasks, timed, update_state
from harness.spanning import inside

pytestmark = pytest.mark.alone


def driver(nodes):
    """The node that drives services, by its log."""
    def drives(node):
        lines = [line for line in node.log().splitlines() if "the leader for services" in line]
        return bool(lines) and "is now the leader for services" in lines[-1]

    wait_until(lambda: any(drives(each) for each in nodes), what="somebody drives services")
    return next(each for each in nodes if drives(each))


def test_another_node_goes_on_when_the_driver_dies(three, note):
    with cleaned(three):
        service(three[0], "web", "--restart-delay", "0s", replicas=3)
        await_running(three[1], "web", 3)
        first = driver(three)
        time.sleep(2)  # a second after they came all nodes count for majorities
        rest = [each for each in three if each is not first]
        home = first.id()
        victim = next(each for each in running(rest[0], "web").values() if each["NodeID"] != home)
        first.kill_hard()
        began = time.monotonic()
        rest[0].docker("rm", "--force", victim["Status"]["ContainerStatus"]["ContainerID"])
        wait_until(lambda: len(running(rest[1], "web")) == 3 and victim["ID"] not in
                   {each["ID"] for each in running(rest[1], "web").values()}, 20, what="it is replaced")  # fmt: skip
        took = time.monotonic() - began
        note(f"driver of services killed: a task that ended was replaced after {took:.1f} s (asked 4)")
        kept = {each["ID"] for each in running(rest[0], "web").values() if each["NodeID"] == home}
        first.start()
        await_agreement(three)
        time.sleep(1)
        assert kept <= {each["ID"] for each in running(rest[0], "web").values()}, "its host's tasks go on"


def test_an_update_goes_on_when_its_driver_dies(three):
    with cleaned(three):
        service(three[0], "web", "--update-delay", "500ms", replicas=6)
        await_running(three[1], "web", 6)
        first = driver(three)
        rest = [each for each in three if each is not first]
        rest[0].docker("service", "update", "--detach", "--env-add", "A=1", "web")
        wait_until(lambda: update_state(rest[0], "web") == "updating", what="it has begun")
        time.sleep(1)
        first.kill_hard()
        wait_until(lambda: driver(rest), 15)
        first.start()
        wait_until(lambda: update_state(rest[0], "web") == "completed", 60, what="the update")
        found = await_running(rest[1], "web", 6)
        assert all(each["Spec"]["ContainerSpec"].get("Env") == ["A=1"] for each in found.values())


def test_an_update_goes_on_when_a_host_is_lost(three, note):
    one, two, lost = three
    command = ("sh", "-c", "mkdir -p /w && hostname >/w/index.html && exec httpd -f -p 8000 -h /w")
    with cleaned(three):
        service(one, "web", "--publish", "8093:8000", "--update-order", "start-first", "--update-delay", "300ms",
                "--restart-delay", "0s", "--health-cmd", "wget -qO- 127.0.0.1:8000", "--health-interval", "200ms",
                replicas=6, command=command)  # fmt: skip
        await_running(two, "web", 6)
        wait_until(lambda: ask(two.host, "http://127.0.0.1:8093/") != [""], what="the port")
        answers, stop = [], threading.Event()

        def load():
            while not stop.is_set():
                answer = two.host.run("bash", "-c", "curl -sm2 http://127.0.0.1:8093/ || echo curl failed: $?")
                answers.append((time.monotonic(), answer.strip()))

        asking = threading.Thread(target=load)
        asking.start()
        try:
            two.docker("service", "update", "--detach", "--env-add", "A=1", "web")
            time.sleep(2)
            assert update_state(one, "web") == "updating"
            began = time.monotonic()
            lost.host.cut()
            wait_until(lambda: update_state(one, "web") == "completed", 60, what=lambda: [inspect(one, "web")["UpdateStatus"], *tasks(one, "web")])
            found = await_running(one, "web", 6, 30)
            assert all(each["Spec"]["ContainerSpec"].get("Env") == ["A=1"] for each in found.values())
            time.sleep(1)
        finally:
            stop.set()
            asking.join()
            lost.host.mend()
        failed = [(round(when - began, 2), answer) for when, answer in answers if "failed" in answer]
        note(f"a host lost in an update: {len(failed)} of {len(answers)} requests failed: {failed}")
        assert all(0 <= when < 4 for when, _ in failed), failed
        await_agreement(three, 30)


def test_a_container_that_is_being_made_when_its_host_is_lost_is_made_elsewhere(three):
    with cleaned(three):
        service(three[0], "first")
        await_running(three[1], "first", 1)
        drives = driver(three)
        lost = next(each for each in three if each is not drives)
        lost_id = lost.id()
        os.kill(lost.host.pid, signal.SIGSTOP)  # its engine, which so goes on making it
        try:
            service(drives, "web", "--restart-delay", "0s", replicas=6)

            def there():
                return [each["Status"]["State"] for each in tasks(drives, "web") if each.get("NodeID") == lost_id]

            wait_until(lambda: "preparing" in there(), what="a task is being made there")
            lost.host.cut()
            wait_until(lambda: len(running(drives, "web")) == 6, 20, what="all run on the others")
        finally:
            os.kill(lost.host.pid, signal.SIGCONT)
            lost.host.mend()
        await_agreement(three, 30)


def test_tasks_of_a_lost_host_run_elsewhere(three, note):
    with cleaned(three):
        service(three[0], "web", "--restart-delay", "0s", replicas=6)
        await_running(three[1], "web", 6)
        lost, rest = three[2], three[:2]
        lost_id = lost.id()
        lost.host.cut()
        try:
            took = timed(lambda: wait_until(
                lambda: len([each for each in running(rest[0], "web").values() if each["NodeID"] != lost_id]) == 6,
                30, what="all run on the others"))  # fmt: skip
            note(f"host lost: all 6 tasks ran elsewhere after {took:.1f} s")
        finally:
            lost.host.mend()
        await_agreement(three, 30)

        def containers():
            return sum(len(each.direct.get('/containers/json?filters={"label":["com.docker.swarm.task"]}').json())
                       for each in three)  # fmt: skip

        wait_until(lambda: containers() == 6, 30, what="those of the host that is back have ended")


def test_logs_wait_for_no_lost_host_and_its_task_has_its_secret_after_a_boot(three, note):
    one, _, lost = three
    with cleaned(three):
        one.docker("secret", "create", "pw", "-", input=b"s3cret")
        service(one, "talk", "--mode", "global", "--secret", "pw", command=("sh", "-c", "cat /run/secrets/pw; echo; exec sleep 1d"))
        home = lost.id()
        old = await_running(one, "talk", 3)[home]
        wait_until(lambda: one.docker("service", "logs", "--raw", "talk").split() == ["s3cret"] * 3, what="all have said it")
        lost.host.cut()
        try:
            began = time.monotonic()
            assert one.cli("service", "logs", "--raw", "talk").stdout.split() == [b"s3cret"] * 2
            waited = time.monotonic() - began
            lost.kill_hard()
            lost.host.stop()
            inside(lost, "rm", "-r", "/run/drover/tasks")
        finally:
            lost.host.mend()
            lost.host.up()
        assert lost.direct.post(f"/containers/{old['Status']['ContainerStatus']['ContainerID']}/start").status >= 400
        lost.start()
        took = timed(lambda: wait_until(lambda: running(one, "talk").get(home, old)["ID"] != old["ID"], 20, what="a new task"))
        new = running(one, "talk")[home]["Status"]["ContainerStatus"]["ContainerID"]
        assert one.docker("exec", new, "cat", "/run/secrets/pw") == "s3cret"
        note(f"logs with a host cut off take {waited:.1f} s; its task runs {took:.1f} s after its boot")
        assert waited < 3 and took < 10


def test_all_droverds_start_anew_and_no_task_does(three):
    with cleaned(three):
        service(three[0], "web", "--publish", "8092:80", replicas=4)
        service(three[0], "agent", "--mode", "global")
        before = {each["ID"] for name, count in (("web", 4), ("agent", 3))
                  for each in await_running(three[1], name, count).values()}  # fmt: skip
        for each in three:
            each.kill_hard()
        for each in three:
            each.start()
        await_agreement(three, 20)
        wait_until(lambda: len(running(three[0], "web")) == 4, 20, what="they are known again")
        time.sleep(3)
        after = {each["ID"] for name in ("web", "agent") for each in running(three[1], name).values()}
        assert after == before
        assert len(tasks(three[2], "web")) == 4


def test_the_address_of_a_service_answers_while_droverds_are_away(three, note):
    one = three[0]
    with cleaned(three):
        one.docker("network", "create", "--driver", "overlay", "lasting")
        command = ("sh", "-c", "mkdir -p /w && hostname >/w/index.html && exec httpd -f -p 8000 -h /w")
        service(one, "web", "--network", "lasting", replicas=3, command=command)
        service(one, "client", "--network", "lasting")
        await_running(three[1], "web", 3)
        client = await_running(three[1], "client", 1)[1]
        address = inspect(one, "web")["Endpoint"]["VirtualIPs"][0]["Addr"].split("/")[0]
        home = next(each for each in three if each.id() == client["NodeID"]).direct
        container = client["Status"]["ContainerStatus"]["ContainerID"]
        ask_on = "while [ ! -e /stop ]; do timeout 5 wget -qO- http://$0:8000/ || echo failed; done"
        wait_until(lambda: home.cli("exec", container, "wget", "-qO-", f"http://{address}:8000/").returncode == 0)
        asking = home.popen("exec", container, "sh", "-c", ask_on, address, stdout=subprocess.PIPE, text=True)
        try:
            for each in three:
                each.kill_hard()
            time.sleep(3)
            for each in three:
                each.start()
            await_agreement(three, 20)
            time.sleep(2)
        finally:
            home.docker("exec", container, "touch", "/stop")
        answers = asking.communicate(timeout=20)[0].split()
        note(f"droverds away, and back: {answers.count('failed')} of {len(answers)} requests failed")
        assert answers.count("failed") == 0 and len(set(answers)) == 3


def test_without_a_majority_tasks_go_on_and_edits_are_refused(three):
    with cleaned(three):
        service(three[0], "web", "--restart-delay", "0s", replicas=3)
        before = {each["NodeID"]: each["ID"] for each in await_running(three[1], "web", 3).values()}
        for each in three[1:]:
            each.kill_hard()
        try:
            alone = three[0]
            wait_until(lambda: list(alone.states().values()).count("down") == 2, 20, what="it is alone")
            spec = inspect(alone, "web")
            body = spec["Spec"] | {"Labels": {"a": "b"}}
            refused = alone.api.post(f"/services/web/update?version={spec['Version']['Index']}", body)
            assert refused.status == 503 and "docker node ls" in refused.json()["message"]

            def own():
                found = alone.direct.get('/containers/json?filters={"label":["com.docker.swarm.task"]}').json()
                return {each["Id"] for each in found}

            (container,) = own()
            assert alone.direct.post(f"/containers/{container}/kill").status == 204
            assert not own()
            wait_until(lambda: own() == {container}, 10, what="it runs again")
        finally:
            for each in three[1:]:
                each.start()
        await_agreement(three, 20)
        wait_until(lambda: len(running(three[0], "web")) == 3, 30)
        time.sleep(1)
        assert {each["NodeID"]: each["ID"] for each in running(three[1], "web").values()} == before
