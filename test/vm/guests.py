"""Virtual machines under QEMU's software emulation, on a bridge without a route out, and a workstation beside them."""

import contextlib
import subprocess

import guest_image
from servers import output_of, toolchain, wait_until

SUBNET = "10.97.0"
KERNEL_OPTIONS = ("root=/dev/nvme0n1 rw rootwait console=ttyS0 quiet net.ifnames=0 mitigations=off nokaslr norandmaps "
                  "nowatchdog tsc=reliable no_timer_check cryptomgr.notests")  # fmt: skip
BOOTS_WITHIN = 900


class Guest:
    def __init__(self, network, number, base):
        self.network, self.number = network, number
        self.name, self.address = f"vm-{number}", f"{SUBNET}.{number}"
        self.kernel = next((base / "boot").glob("vmlinuz-*"))
        self.disk = network.directory / f"{self.name}.disk"
        self.socket = network.directory / f"{self.name}.sock"
        self.qemu = self.forwarder = None
        guest_image.write_disk(base, self.disk, {
            "etc/hostname": f"{self.name}\n",
            "etc/hosts": f"127.0.0.1 localhost {self.name}\n",
            "etc/systemd/network/eth0.network":
                f"[Match]\nName=eth0\n[Network]\nAddress={self.address}/24\nGateway={SUBNET}.254\n",
            "root/.ssh/authorized_keys": (network.directory / "key.pub").read_text(),
        })  # fmt: skip
        network.run("sh", "-ec", f"ip tuntap add tap{number} mode tap; ip link set tap{number} master lan up")

    def power_on(self):
        self.qemu = subprocess.Popen([
            *self.network.inside, "qemu-system-x86_64", "-accel", "tcg,tb-size=512", "-machine", "q35",
            "-cpu", "Westmere", "-m", "2048", "-nodefaults", "-display", "none",
            "-serial", f"file:{self.disk.with_suffix('.console')}", "-kernel", self.kernel, "-append", KERNEL_OPTIONS,
            "-drive", f"file={self.disk},format=raw,if=none,id=disk", "-device", "nvme,drive=disk,serial=1",
            "-netdev", f"tap,id=lan,ifname=tap{self.number},script=no,downscript=no",
            "-device", f"virtio-net-pci,netdev=lan,romfile=,mac=02:00:0a:61:00:{self.number:02x}",
            "-device", "virtio-rng-pci",
        ], stdin=subprocess.DEVNULL)  # fmt: skip

    def cut_power(self):
        for process in filter(None, [self.qemu, self.forwarder]):
            process.kill()
            process.wait()

    def await_boot(self, earlier_boot=None):
        """Returns when Docker runs. Forwards droverd's socket, because a CLI in the guest takes seconds to start."""
        def has_booted():
            script = "systemctl -q is-active docker && cat /proc/sys/kernel/random/boot_id"
            return self.network.attempt("ssh", self.address, script).stdout.strip() not in ("", earlier_boot)

        wait_until(has_booted, BOOTS_WITHIN, every=5, what=f"{self.name} boots; see {self.network.directory}")
        if self.forwarder:
            self.forwarder.kill()
            self.forwarder.wait()
        self.socket.unlink(missing_ok=True)
        self.forwarder = self.network.start("ssh", "-N", "-L", f"{self.socket}:/run/drover/docker.sock", self.address)
        wait_until(self.socket.exists, 120, what="the forwarded socket")

    def reboot(self):
        earlier_boot = self.shell("cat /proc/sys/kernel/random/boot_id")
        self.network.attempt("ssh", self.address, "systemctl reboot")
        self.await_boot(earlier_boot)

    def shell(self, script, **options):
        return self.network.run("ssh", self.address, script, **options)

    def docker(self, *words, **options):
        return self.network.run("docker", "-H", f"unix://{self.socket}", *words, **options)

    def attempt(self, *words):
        return self.network.attempt("docker", "-H", f"unix://{self.socket}", *words)


class Network:
    """The bridge's namespace, which is also the workstation's. The guests' default route ends there."""

    def __init__(self, directory, package):
        self.directory = directory
        toolchain.install()
        self.holder = subprocess.Popen(["unshare", "--net", "sh", "-c", "echo; exec cat"], stdin=subprocess.PIPE,
                                       stdout=subprocess.PIPE)  # fmt: skip
        self.holder.stdout.readline()
        self.inside = ["nsenter", "--target", str(self.holder.pid), "--net"]
        self.env = {"PATH": f"{directory}/bin:{toolchain.CLIENT_PATH}", "HOME": str(directory), "LANG": "C.UTF-8"}
        self.run("sh", "-ec", "ip link set lo up; ip link add lan up address 02:00:0a:61:00:fe type bridge;"
                 f"ip address add {SUBNET}.254/24 dev lan")  # fmt: skip
        self.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", directory / "key")
        output_of(["dpkg", "--extract", package, directory / "package"])
        guest_image.write(directory, {
            "ssh_config": f"User root\nIdentityFile {directory}/key\nBatchMode yes\nConnectTimeout 60\nLogLevel ERROR\n"
                          "StrictHostKeyChecking no\nUserKnownHostsFile /dev/null\nKexAlgorithms curve25519-sha256\n",
            "bin/ssh": f'#!/bin/sh\nexec /usr/bin/ssh -F {directory}/ssh_config "$@"\n',
        })  # fmt: skip
        (directory / "bin/ssh").chmod(0o755)
        (directory / ".docker/cli-plugins").mkdir(parents=True)
        (directory / ".docker/cli-plugins/docker-drover").symlink_to(directory / "package/usr/sbin/droverd")

    def run(self, *command, **options):
        return output_of([*self.inside, *command], env=self.env, **({"input": ""} | options))

    def attempt(self, *command):
        return subprocess.run([*self.inside, *command], env=self.env, input="", capture_output=True, text=True)

    def start(self, *command):
        return subprocess.Popen([*self.inside, *command], env=self.env, stdin=subprocess.DEVNULL)


@contextlib.contextmanager
def running_guests(directory, plugin_package, roots):
    """Yields a guest for each root file system. The workstation gets the plugin of the package."""
    network, guests = Network(directory, plugin_package), []
    try:
        for number, root in enumerate(roots, 1):
            guests.append(Guest(network, number, root))
            guests[-1].power_on()
        for each in guests:
            each.await_boot()
        yield guests
    finally:
        for each in guests:
            each.cut_power()
            each.disk.unlink()
        network.holder.communicate()
