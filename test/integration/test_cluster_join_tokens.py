"""Join tokens that expire and have a limited number of uses."""

import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.cluster import await_agreement, form, lose
from harness.engine import wait_until

TOKENS = "/drover/join-tokens"


@pytest.fixture
def nodes(start_node):
    """Three droverds, of which only the first is in a cluster."""
    started = [start_node(number) for number in (1, 2, 3)]
    started[0].init()
    return started


def create(node, **body):
    response = node.api.post(TOKENS, body)
    assert response.status == 201, response.body
    return response.json()


def rejection(joiner, member, token):
    done = joiner.join(member, token["Token"])
    assert done.returncode == 1 and joiner.swarm()["LocalNodeState"] == "inactive"
    return done.stderr.decode()


def test_a_token_admits_one_node_and_labels_it(nodes):
    one, two, third = nodes
    token = create(one, Labels={"zone": "a b"})
    assert token["Addresses"] == [f"{one.host.address}:2377"]
    two.joined(one, token["Token"])
    await_agreement([one, two])
    wait_until(lambda: one.api.get(f"/nodes/{two.id()}").json()["Spec"]["Labels"] == {"zone": "a b"})
    assert "already been used" in rejection(third, one, token)
    assert "already been used" in rejection(third, two, token)
    listed = one.api.get(TOKENS)
    assert [(each["ID"], each["UsesLeft"]) for each in listed.json()] == [(token["ID"], 0)]
    third.joined(two)
    secret = token["Token"].split("-")[-1]
    assert secret not in listed.body.decode() + "".join(each.log() for each in nodes)


def test_expired_and_revoked_tokens_are_rejected(nodes):
    one, two, _ = nodes
    brief, revoked = create(one, ValidFor="1s"), create(one, Uses=5)
    assert one.api.call("DELETE", f"{TOKENS}/{revoked['ID'][:12]}").status == 204
    assert one.api.call("DELETE", f"{TOKENS}/{revoked['ID']}").status == 404
    rejection(two, one, revoked)
    wait_until(lambda: time.time() > brief["Expires"])
    assert "expired at" in rejection(two, one, brief)
    two.joined(one, create(one)["Token"])


@pytest.mark.parametrize("uses", [1, 2])
def test_nodes_race_for_the_last_use(nodes, uses):
    one, *joiners = nodes
    token = create(one, Uses=uses)
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda each: each.join(one, token["Token"]), joiners))
    admitted = [node for node, done in zip(joiners, results) if done.returncode == 0]
    assert len(admitted) == uses, results
    assert all(done.returncode == 0 or b"already been used" in done.stderr for done in results), results
    await_agreement([one, *admitted])


def test_a_token_needs_a_quorum(start_node):
    one, two, third = (start_node(number) for number in (1, 2, 3))
    form([one, two])
    token = create(one)
    wait_until(lambda: two.api.get(TOKENS).json())
    lose(one, [two])
    refused = two.api.post(TOKENS, {})
    assert refused.status == 503 and "no quorum" in refused.message
    assert "no quorum" in rejection(third, two, token)
    one.start()
    await_agreement([one, two])
    third.joined(one, token["Token"])


def test_bad_requests_create_nothing(start_node):
    node = start_node(1)
    node.init()
    for body in (b"{", b"[]", {"ValidFor": "0s"}, {"ValidFor": "9000h"}, {"ValidFor": 5}, {"ValidFor": "soon"},
                 {"Uses": 0}, {"Uses": -1}, {"Uses": "2"}, {"Uses": 1001}, {"Labels": []}, {"Labels": {"a": 1}},
                 {"Labels": {"": "x"}}):
        response = node.api.post(TOKENS, body)
        assert response.status == 400, (body, response.body)
    assert node.api.get(TOKENS).json() == []
