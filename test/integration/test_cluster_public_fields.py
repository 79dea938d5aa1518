"""Every string of a request carries its own marker, and non-admins find only those of the public fields anywhere."""

import base64
import json
import re
import time

import pytest

from harness import access
from harness.cluster import clustered
from harness.engine import REPOSITORY, wait_until
from harness.images import image_id
from harness.services import cleaned
from harness.spanning import tidy
from harness.stacks import compose_option, deploy, remove_all, write

PROTECTED = {"io.drover.protected": "true"}
# As in "Blanked values" in docs/reference/allow-list.md.
PUBLIC = set("""label hostname domainname user command entrypoint shell onbuild workdir envname mountpath volumename
    idfile dnsoption dnssearch extrahost group cgroup sysctl securityopt device alias filetarget constraint""".split())
DOCKER_ROUTES = """/info /system/df /containers/json?all=1 /containers/{id}/json /containers/{id}/top
    /containers/{id}/logs?stdout=1 /containers/{id}/changes /containers/{id}/archive?path=/etc/hostname /images/json
    /networks /volumes /volumes/{id} /nodes /swarm /services /services/{id} /services/{id}/logs?stdout=1 /tasks /secrets
    /secrets/{id} /configs /configs/{id} /drover/why?target={id}""".split()
NAMES = ("app", "sick", "web", "shop", "shop_app", "data", "key", "page")


def mark(field):
    return f"zq{field}qz"


def markers(body):
    """Includes those in Base64, in which the data of secrets and configs travel."""
    found = {each.decode() for each in re.findall(b"zq([a-z]+)qz", body)}
    return found | {each for each in ("secretdata", "configdata") if encoded(each).encode() in body}


def encoded(field):
    return base64.b64encode(mark(field).encode()).decode()


@pytest.fixture(scope="module")
def cluster(lab, workdir, config_dir):
    with clustered(lab, workdir, config_dir, *access.ACCESS_ARGS, compose_option()) as nodes:
        with cleaned(nodes):
            yield nodes
            remove_all(nodes[0])
        tidy(nodes)


LABELS = {"tier": mark("label")} | PROTECTED
VOLUME_OPTIONS = {"type": "tmpfs", "device": mark("volumeoption")}
LOG_OPTIONS = {"tag": mark("logoption")}
MOUNT = {"Type": "volume", "Source": mark("volumename"), "Target": "/" + mark("mountpath"),
         "VolumeOptions": {"Labels": LABELS, "DriverConfig": {"Options": VOLUME_OPTIONS}}}
COMMON = {"Hostname": mark("hostname"), "User": mark("user"), "Env": [f"{mark('envname')}={mark('env')}"],
          "Labels": LABELS, "Healthcheck": {"Test": ["CMD", mark("healthcheck")], "Interval": 3600 * 10**9}}


def plant_container(api, image):
    host = {"Mounts": [MOUNT], "LogConfig": {"Config": LOG_OPTIONS}, "ContainerIDFile": mark("idfile"),
            "DnsOptions": [mark("dnsoption")], "DnsSearch": [mark("dnssearch")], "GroupAdd": [mark("group")],
            "ExtraHosts": [mark("extrahost") + ":192.0.2.1"], "CgroupParent": mark("cgroup") + ".slice",
            "Sysctls": {"net.core.somaxconn": mark("sysctl")}, "SecurityOpt": ["label=user:" + mark("securityopt")],
            "Annotations": {"a": mark("annotation")}, "Tmpfs": {"/" + mark("mountpath") + "2": ""},
            "Devices": [{"PathOnHost": "/dev/null", "PathInContainer": "/" + mark("device"), "CgroupPermissions": "r"}]}
    body = COMMON | {"Image": image, "Domainname": mark("domainname"), "Cmd": [mark("command")], "HostConfig": host,
                     "Entrypoint": [mark("entrypoint")], "Shell": [mark("shell")], "OnBuild": [mark("onbuild")],
                     "WorkingDir": "/" + mark("workdir")}
    yield api.post("/containers/create?name=app", body)
    check = {"Test": ["CMD-SHELL", "echo $A; exit 1"], "Interval": 10**9, "Retries": 1}
    yield api.post("/containers/create?name=sick", {
        "Image": image, "Labels": LABELS, "Env": ["A=" + mark("output")], "Healthcheck": check,
        "Cmd": ["sh", "-c", "echo $A; sleep 1d"], "HostConfig": {"Init": True}})
    yield api.post("/volumes/create", {"Name": "data", "Labels": LABELS, "DriverOpts": VOLUME_OPTIONS})


def plant_service(api, image):
    files = {}
    for kind, name in (("Secret", "key"), ("Config", "page")):
        body = {"Name": name, "Labels": LABELS, "Data": encoded(f"{kind.lower()}data")}
        yield (response := api.post(f"/{kind.lower()}s/create", body))
        file = {"Name": mark("filetarget") + name, "UID": "0", "GID": "0", "Mode": 0o444}
        files[f"{kind}s"] = [{f"{kind}ID": response.json()["ID"], f"{kind}Name": name, "File": file}]
    nested = {"io.drover.host-config": json.dumps({"LogConfig": {"Config": {"tag": mark("nestedoption")}}}),
              "io.drover.task.sidekicks": json.dumps({"s": {"Image": image, "Cmd": ["sleep", "1d"],
                                                            "Env": ["A=" + mark("sidekickenv")]}})}
    container = COMMON | files | {
        "Image": image, "User": "", "Init": True, "Command": ["sh", "-c", "sleep 1d", mark("command")],
        "Dir": "/" + mark("workdir"), "Mounts": [MOUNT], "Labels": LABELS | nested,
        "Hosts": ["192.0.2.1 " + mark("extrahost")], "DNSConfig": {"Search": [mark("dnssearch")]}}
    task = {"ContainerSpec": container, "LogDriver": {"Options": LOG_OPTIONS},
            "Placement": {"Constraints": ["node.hostname!=" + mark("constraint")]}}
    auth = base64.urlsafe_b64encode(json.dumps({"username": "u", "password": mark("password")}).encode()).decode()
    yield api.post("/services/create", {"Name": "web", "Labels": LABELS, "TaskTemplate": task},
                   headers={"X-Registry-Auth": auth})


def plant_stack(node, image, folder):
    app = {"image": image, "init": True, "command": ["sh", "-c", "sleep 1d", mark("command")], "labels": LABELS,
           "environment": {"A": mark("env"), "B": "${B}"}, "env_file": "app.env", "secrets": ["key"],
           "logging": {"options": LOG_OPTIONS}, "volumes": ["./page.txt:/page.txt:ro", "share:/share"],
           "networks": {"default": {"aliases": [mark("alias")]}}}
    project = {"services": {"app": app}, "secrets": {"key": {"file": "key.txt"}},
               "volumes": {"share": {"driver_opts": VOLUME_OPTIONS}}}
    write(folder, {"compose.yaml": json.dumps(project), ".env": "B=" + mark("variable"), "key.txt": mark("secretdata"),
                   "app.env": "C=" + mark("envfile"), "page.txt": mark("configdata")})
    deploy(node, "shop", cwd=folder)


def read_everything(client):
    """Returns the markers in the responses of all routes that read, with one path for each."""
    documented = re.findall(r"^\| `GET (/drover/[^`]*)`", (REPOSITORY / "docs/reference/api.md").read_text(), re.M)
    routes = [each for each in documented if not re.search("doctor|/ws/|/ui|/icons|/login", each)]
    routes += [*DOCKER_ROUTES, f"/events?since=1&until={int(time.time())}"]
    paths = {re.sub("{[^}]*}", name, route) for route in routes for name in NAMES}
    paths |= {f"/containers/{each['Id']}/json" for each in client.get("/containers/json?all=1").json()}
    paths |= {f"/tasks/{each['ID']}" for each in client.get("/tasks").json()}
    return {marker: path for path in sorted(paths) for marker in markers(client.get(path).body)}


def test_non_admins_find_only_the_public_fields_of_protected_objects(cluster, tmp_path):
    one = cluster[0]
    roles = {role: access.user(one, role, role) for role in ("viewer", "operator", "member", "owner")}
    image = image_id(one.api, "busybox")
    for plant in (plant_container, plant_service):
        for response in plant(one.api, image):
            assert response.status == 201, response.body
    one.docker("start", "sick")
    plant_stack(one, image, tmp_path)
    wait_until(lambda: b"fails: zqoutput" in one.api.get("/drover/why?target=sick").body, 30, what="a failed check")
    wait_until(lambda: one.docker("ps", "--quiet", "--filter=name=web"), 60, what="a task")
    wait_until(lambda: b"nestedoption" in one.api.get("/drover/history/events").body, 30, what="the history")

    hidden = set(read_everything(one.api)) - PUBLIC
    assert {"env", "volumeoption", "logoption", "healthcheck", "nestedoption", "sidekickenv", "envfile"} <= hidden
    for role, client in roles.items():
        found = read_everything(client)
        assert not {marker: path for marker, path in found.items() if marker not in PUBLIC}, role
        assert set(found) == PUBLIC, role
