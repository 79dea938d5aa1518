"""A container that exists only as data, with the list entry and the inspection that an engine would return for it."""

import datetime
import hashlib

import node_clock

IMAGES = [f"registry.example/team/application:{version}" for version in ("1.2.3", "1.2.4")]
RESCHEDULE_LABEL = "io.drover.reschedule"

# An engine adds these defaults to every container. They make up most of the spec that droverd replicates.
CONFIG = dict.fromkeys(["AttachStdin", "AttachStdout", "AttachStderr", "Tty", "OpenStdin", "StdinOnce"], False) | {
    "Cmd": ["/usr/bin/application", "--serve"], "ExposedPorts": {"8080/tcp": {}}, "Labels": {}}
HOST_CONFIG = {
    **dict.fromkeys(["AutoRemove", "Privileged", "PublishAllPorts", "ReadonlyRootfs"], False),
    **dict.fromkeys(["OomScoreAdj", "CpuShares", "Memory", "NanoCpus", "BlkioWeight", "CpuPeriod", "CpuQuota",
                     "CpuRealtimePeriod", "CpuRealtimeRuntime", "MemoryReservation", "MemorySwap", "CpuCount",
                     "CpuPercent", "IOMaximumIOps", "IOMaximumBandwidth"], 0),
    "LogConfig": {"Type": "json-file", "Config": {}}, "NetworkMode": "default", "PortBindings": {},
    "RestartPolicy": {"Name": "no", "MaximumRetryCount": 0}, "CgroupnsMode": "private", "IpcMode": "private",
    "ShmSize": 64 << 20, "Runtime": "runc", "ConsoleSize": [0, 0],
    "MaskedPaths": [f"/proc/{each}" for each in ("asound", "acpi", "kcore", "keys", "latency_stats", "timer_list",
                                                 "timer_stats", "sched_debug", "scsi")] + ["/sys/firmware"],
    "ReadonlyPaths": [f"/proc/{each}" for each in ("bus", "fs", "irq", "sys", "sysrq-trigger")]}


def digest(text):
    return hashlib.sha256(text.encode()).hexdigest()


def image_id(reference):
    return reference if reference.startswith("sha256:") else f"sha256:{digest(reference)}"


def timestamp(seconds):
    if not seconds:
        return "0001-01-01T00:00:00Z"
    return datetime.datetime.fromtimestamp(seconds, datetime.timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")


def age(since):
    """Docker's wording, up to two days. droverd caches a list entry only if it can reproduce its status."""
    seconds = int(node_clock.unix_time() - since)
    for limit, text in ((1, "Less than a second"), (2, "1 second"), (60, f"{seconds} seconds"),
                        (120, "About a minute"), (3600, f"{seconds // 60} minutes"), (5400, "About an hour")):
        if seconds < limit:
            return text
    return f"{(seconds + 1800) // 3600} hours"


def compose_request(project, service, is_rescheduled):
    """Returns the create request of a Compose service. With all of Compose's labels, 200 nodes need over 24 GB."""
    compose = {"project": project, "service": service, "container-number": "1"}
    labels = {f"com.docker.compose.{key}": value for key, value in compose.items()}
    if is_rescheduled:
        labels[RESCHEDULE_LABEL] = "on-node-failure"
    return {"Image": IMAGES[0], "Labels": labels,
            "Env": ["PATH=/usr/local/bin:/usr/bin:/bin", f"DATABASE_URL=postgres://db.example/{project}"],
            "HostConfig": {"Memory": 64 << 20}}


class Container:
    def __init__(self, serial, name, request, created):
        self.id = digest(f"container {serial}")
        self.serial = serial
        self.name = name
        self.host_config = HOST_CONFIG | request.get("HostConfig", {})
        self.config = CONFIG | {key: value for key, value in request.items()
                                if key not in ("HostConfig", "NetworkingConfig")}
        self.state = "created"
        self.created, self.started, self.finished = created, 0, 0

    @property
    def running(self):
        return self.state == "running"

    def start(self, now):
        self.state, self.started = "running", now

    def stop(self, now):
        self.state, self.finished = "exited", now

    def network_settings(self):
        high, low = divmod(self.serial + 2, 256)
        attached = {"NetworkID": digest("bridge"), "EndpointID": digest(self.id), "Gateway": "172.17.0.1",
                    "IPAddress": f"172.17.{high}.{low}", "MacAddress": f"02:42:ac:11:{high:02x}:{low:02x}"}
        endpoint = {"IPAMConfig": None, "Links": None, "Aliases": None, "DriverOpts": None, "IPPrefixLen": 16,
                    "IPv6Gateway": "", "GlobalIPv6Address": "", "GlobalIPv6PrefixLen": 0}
        return {"Networks": {"bridge": endpoint | (attached if self.running else dict.fromkeys(attached, ""))}}

    def entry(self):
        status = {"created": "Created", "running": f"Up {age(self.started)}",
                  "exited": f"Exited (0) {age(self.finished)} ago"}[self.state]
        return {"Id": self.id, "Names": [f"/{self.name}"], "Image": self.config["Image"],
                "ImageID": image_id(self.config["Image"]), "Command": " ".join(self.config["Cmd"]),
                "Created": int(self.created), "Ports": [{"PrivatePort": 8080, "Type": "tcp"}] if self.running else [],
                "Labels": self.config["Labels"], "State": self.state, "Status": status,
                "HostConfig": {"NetworkMode": self.host_config["NetworkMode"]},
                "NetworkSettings": self.network_settings(), "Mounts": []}

    def inspection(self):
        state = {"Status": self.state, "Running": self.running, "Paused": False, "Restarting": False, "Dead": False,
                 "Pid": 0, "ExitCode": 0, "StartedAt": timestamp(self.started), "FinishedAt": timestamp(self.finished)}
        return {"Id": self.id, "Name": f"/{self.name}", "Created": timestamp(self.created), "State": state,
                "Image": image_id(self.config["Image"]), "RestartCount": 0, "HostConfig": self.host_config,
                "Mounts": [], "Config": self.config, "NetworkSettings": self.network_settings()}
