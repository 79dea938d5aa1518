"""A directory of providers for `--provider-dir`, and moto, which is a mock of EC2 and Route 53."""

import contextlib
import fcntl
import json
import shutil
import subprocess
import tempfile
from pathlib import Path

import pytest

from harness import toolchain
from harness.engine import REPOSITORY, wait_until

MOTO_VERSION = "5.1.22"
AWS_SECRET_KEY = "only-for-the-mock-3c81f7d2"
AWS_SECRET = f"AWS_ACCESS_KEY_ID=AKIAONLYFORTHEMOCK00\nAWS_SECRET_ACCESS_KEY={AWS_SECRET_KEY}\n"


@contextlib.contextmanager
def provider_dir(**scripts):
    """Yields a directory with copies of the shipped providers, and a provider for each NAME=TEXT.

    Providers run as user 65531, who may be unable to read a checkout or pytest's directories.
    """
    with tempfile.TemporaryDirectory(prefix="drover-providers-", dir="/var/tmp") as name:
        directory = Path(name)
        for each in (REPOSITORY / "contrib/providers").glob("*"):
            if each.is_file():
                shutil.copy(each, directory)
        for provider, text in scripts.items():
            (directory / provider).write_text(text)
            (directory / provider).chmod(0o755)
        subprocess.run(["chmod", "-R", "a+rX", directory], check=True)
        yield directory


def install():
    """Installs boto3, lexicon and Knot, if they are missing."""
    subprocess.run([REPOSITORY / "contrib/install-deps", "cloud"], check=True)


def moto_server():
    """Returns the path of the program, which is installed on first use."""
    prefix = toolchain.CACHE / f"moto-{MOTO_VERSION}"
    toolchain.CACHE.mkdir(parents=True, exist_ok=True)
    with open(toolchain.CACHE / "moto.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (prefix / ".fetched").exists():
            if not shutil.which("micromamba"):
                pytest.skip("moto comes from conda-forge, which needs micromamba on the PATH")
            subprocess.run(["micromamba", "create", "--yes", "--quiet", "--no-pyc", "--override-channels", "--channel",
                            "conda-forge", "--prefix", prefix, f"moto={MOTO_VERSION}"], check=True)  # fmt: skip
            (prefix / ".fetched").touch()
    return prefix / "bin/moto_server"


_CALL = """
import boto3, json, sys
endpoint, service, operation = sys.argv[1:]
client = boto3.client(service, "us-east-1", endpoint_url=endpoint, aws_access_key_id="a", aws_secret_access_key="b")
json.dump(getattr(client, operation)(**json.load(sys.stdin)), sys.stdout, default=str)
"""


class Moto:
    """Runs moto_server in a network namespace: `with Moto(host.inside("net"), host.address, folder) as moto`.

    Give a provider `--opt endpoint={moto.endpoint}` and a secret with AWS_SECRET.
    """

    def __init__(self, inside, address, folder, port=5055):  # a lab host's registry has moto's usual port
        self._inside, self._address, self._port = inside, address, port
        self._folder = folder
        self._env = {"PATH": toolchain.SYSTEM_PATH, "HOME": str(folder), "AWS_EC2_METADATA_DISABLED": "true"}
        self.endpoint = f"http://{address}:{port}"

    def __enter__(self):
        install()
        log = self._folder / "moto.log"
        command = [*self._inside, moto_server(), "--host", self._address, "--port", str(self._port)]
        with open(log, "w") as output:
            self._process = subprocess.Popen(command, env=self._env, stdin=subprocess.DEVNULL, stdout=output,
                                             stderr=output)  # fmt: skip

        def listens():
            assert self._process.poll() is None, log.read_text()
            return f"pid={self._process.pid}," in subprocess.check_output([*self._inside, "ss", "-ltnp"], text=True)

        try:
            wait_until(listens, 180, every=0.2, what="moto listens")
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        self._process.kill()
        self._process.wait()

    def call(self, service, operation, **parameters):
        """Calls a method of boto3's client, such as `call("route53", "list_hosted_zones")`."""
        done = subprocess.run([*self._inside, "/usr/bin/python3", "-c", _CALL, self.endpoint, service, operation],
                              input=json.dumps(parameters), env=self._env, capture_output=True, text=True)  # fmt: skip
        assert done.returncode == 0, done.stderr[-2000:]
        return json.loads(done.stdout)
