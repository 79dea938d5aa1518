"""A FAKE of rancher-machine with one driver, `fake`, whose service is provider_mocks.MachineCloud.

Its order of steps, messages and exit statuses follow commands/{create,status,rm}.go and libmachine/libmachine.go of
github.com/rancher/machine at a057776c. --fake-stop=before-id|after-id kills the caller at that point.
"""

import argparse
import json
import os
import signal
import socket
import sys
import time
import urllib.error
import urllib.request
from pathlib import Path


def ask(driver, method, path, body=None):
    request = urllib.request.Request(f"{driver['URL']}/{path}", body and json.dumps(body).encode(),
                                     {"Token": os.environ.get("FAKE_TOKEN", "")}, method=method)
    try:
        return json.load(urllib.request.urlopen(request))
    except urllib.error.HTTPError as error:
        raise RuntimeError(json.load(error))


def create(args, directory):
    def save(line, point, checkpointed):
        (directory / "config.json").write_text(json.dumps({"DriverName": "fake", "Driver": driver}))
        print(line, flush=True)
        while args.fake_stop == point and checkpointed not in Path("state").read_text():
            time.sleep(0.01)

    def stop_at(point):
        if args.fake_stop == point:
            os.kill(os.getppid(), signal.SIGKILL)
            sys.exit(1)

    driver = {"URL": args.fake_url, "ID": "0", "IPAddress": "", "SSHKeyPath": str(directory / "id_rsa")}
    print("Running pre-create checks...", flush=True)
    try:
        ask(driver, "GET", "account")
    except RuntimeError as error:
        print(f'Error with pre-create check: "{error}"', file=sys.stderr)
        sys.exit(3)
    directory.mkdir(parents=True)
    save("Creating machine...", "before-id", "config.json")
    (directory / "id_rsa").write_bytes(b"\xff a key")
    if args.fake_size == "invalid":
        sys.exit("error creating machine: error in driver during machine creation: 422 invalid size")
    machine = {"name": args.name, "size": args.fake_size, "script": Path(args.custom_install_script).read_text()}
    driver.update(ID=ask(driver, "POST", "", machine), IPAddress="192.0.2.7")
    stop_at("before-id")
    save("Waiting for machine to be running, this may take a few minutes...", "after-id", '"Created": true')
    stop_at("after-id")


def status_or_remove(args, directory, has_driver):
    driver = json.loads((directory / "config.json").read_text())["Driver"]
    try:
        if not has_driver:
            raise RuntimeError('Driver "fake" not found. Do you have the plugin binary accessible in your PATH?')
        if driver["ID"] != "0":
            assert Path(driver["SSHKeyPath"]).read_bytes() == b"\xff a key"
        print(ask(driver, "DELETE" if args.y else "GET", driver["ID"]))
    except RuntimeError as error:
        if "not found" not in str(error):
            sys.exit(f"error for host {args.name}: {error}")
        if args.verb == "status":
            print("Not Found")
            print(f"{args.name} not found", file=sys.stderr)
            sys.exit(4)


def main():
    parser = argparse.ArgumentParser(add_help=False, allow_abbrev=False)
    parser.add_argument("--storage-path", type=Path, required=True)
    parser.add_argument("--native-ssh", action="store_true", required=True)
    verbs = parser.add_subparsers(dest="verb")
    for verb in ("create", "status", "rm"):
        each = verbs.add_parser(verb, add_help=False, allow_abbrev=False)
        each.add_argument("name", nargs="?")
        each.set_defaults(y=False, driver="fake")
    verbs.choices["rm"].add_argument("-y", action="store_true", required=True)
    verbs.choices["create"].add_argument("--help", action="store_true")
    for flag in ("driver", "custom-install-script", "fake-url", "fake-size", "fake-stop"):
        verbs.choices["create"].add_argument(f"--{flag}")
    args = parser.parse_args()
    socket.create_server(("127.0.0.1", 0)).close()  # as each driver's process does
    has_driver = args.driver == "fake" and "FAKE_DRIVER_MISSING" not in os.environ
    if args.verb != "create":
        status_or_remove(args, args.storage_path / "machines" / args.name, has_driver)
    elif not has_driver:
        sys.exit(f'Driver "{args.driver}" not found. Do you have the plugin binary accessible in your PATH?')
    elif not args.help:
        create(args, args.storage_path / "machines" / args.name)


if __name__ == "__main__":
    main()
