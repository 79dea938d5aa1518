"""What connects the cluster of the upgrade tests to other systems: a pool, a DNS zone, a join token and sign-in."""

from harness import access, plugin
from harness.release_data import PASSWORD, by, get, sign_in
from harness.storage import eventually

# Each provider fails unless it gets back what the release has stored.
SCRIPTS = {
    "hosts": """#!/usr/bin/python3
import json, sys
if sys.argv[1] == "options":
    sys.exit(print('{"Kind": "pool", "OtherOptions": true}'))
request = json.load(sys.stdin)
if sys.argv[1] == "create":
    print('{"ID": "i-1", "State": "kept"}')
elif sys.argv[1] == "list":
    print(json.dumps({"Instances": [{**each, "Status": "running"} for each in request["Instances"]]}))
else:
    assert (request["ID"], request["State"], request["Options"]) == ("i-1", "kept", {"size": "small"})
    print("{}")
""",
    "records": """#!/usr/bin/python3
import json, sys
if sys.argv[1] == "options":
    sys.exit(print('{"Kind": "zone", "OtherOptions": true}'))
assert json.load(sys.stdin)["Options"] == {"account": "ours"}
print('{"Records": []}')
""",
}


def create(nodes, drover, _folder):
    node = nodes[0]
    drover("pool", "create", "spare", "--provider=hosts", "--opt=size=small", "--min=1", "--max=2",
           "--package=https://packages.example/drover.deb", f"--sha256={'0' * 64}")
    eventually(lambda: [each for each in get(node, "pools/spare")["Instances"] if each["ProviderID"]], "an instance")
    drover("pool", "pause", "spare")
    drover("zone", "add", "example.test", "--provider=records", "--opt=account=ours", "--ttl=120")
    assert node.api.post("/drover/join-tokens", {"Uses": 2, "Labels": {"rack": "7"}}).status == 201
    settings = {"issuer": "https://127.0.0.1:1", "client_id": "drover", "client_secret": PASSWORD}
    access.create(node.api, "providers", Name="corp", Type="oidc", Settings=settings)
    assert access.Web(node).session(sign_in(node, "anna")).post("/drover/access/logout").status in (200, 204)


def view(node):
    def only(found, *keys):
        return {key: found.get(key) for key in keys}

    return {
        "pool": only(get(node, "pools/spare"), "ID", "Provider", "Options", "Min", "Max", "Paused", "Install"),
        "zone": only(get(node, "zones/example.test"), "ID", "Provider", "Options", "TTL", "CreatedAt"),
        "sign_in": {name: only(each, "ID", "Type", "Settings")
                    for name, each in by("Name", get(node, "access/providers")).items()},
    }


def expiring_view(node):
    return {
        "join_tokens": by("ID", get(node, "join-tokens")),
        "instances": by("Name", get(node, "pools/spare").get("Instances", [])),
    }


def check(nodes, _folder):
    node = nodes[0]
    plugin.run(node, "zone", "sync", "example.test")
    plugin.run(node, "pool", "rm", "--force", "spare", timeout=120)
    eventually(lambda: node.api.get("/drover/pools/spare").status == 404, lambda: get(node, "pools/spare"))
