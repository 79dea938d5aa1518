"""The OpenAPI document. The harness validates every response of these tests, and of all others, against it."""

from harness import openapi


def test_every_node_serves_the_committed_document(cluster):
    for node in cluster:
        assert node.api.get("/drover/openapi.json").json() == openapi.document()


def test_every_list_responds_as_described(one):
    paths = [path for path, methods in openapi.document()["paths"].items() if "get" in methods and "{" not in path]
    statuses = {path: one.api.get(path).status for path in paths if path not in ("/drover/logs", "/drover/ui")}
    assert sum(status == 200 for status in statuses.values()) > 30, statuses
    assert all(status < 500 for status in statuses.values()), statuses


def test_members_ignore_case_and_a_misspelled_one_is_named(one):
    token = one.api.post("/drover/join-tokens", {"uses": 3}).json()
    assert token["UsesLeft"] == 3
    assert one.api.call("DELETE", f"/drover/join-tokens/{token['ID']}").status == 204
    assert "did you mean Uses?" in one.api.post("/drover/join-tokens", {"Use": 3}).message
    assert "Uses must be a whole number" in one.api.post("/drover/join-tokens", {"Uses": "3"}).message


def test_a_byte_that_is_not_utf8_does_not_spoil_later_responses(one):
    silence = one.api.post("/drover/alerts/silences", b'{"Rule":"all","For":"1h","Object":"caf\xe9"}').json()
    assert [each["Object"] for each in one.api.get("/drover/alerts/silences").json()] == ["caf\ufffd"]
    one.api.call("DELETE", f"/drover/alerts/silences/{silence['ID']}")
