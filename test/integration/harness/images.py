"""Images that tell which one they are."""

import contextlib


def build(node, tag, word, base="busybox"):
    """An image that prints this word, by way of this node; its id."""
    dockerfile = f"FROM {base}\nRUN echo {word} > /v\nCMD cat /v\n".encode()
    node.docker("build", "--tag", tag, "-", input=dockerfile, env={"DOCKER_BUILDKIT": "0"})
    return node.docker("image", "inspect", "--format", "{{.Id}}", tag).strip()


def run_printing(via, on, image):
    return via.docker("run", "--rm", "-e", f"constraint:node=={on.name}", image).strip()


def layers(node, image):
    """Identifies an image of that node's engine. Its ID depends on the image store."""
    return node.direct.get(f"/images/{image}/json").json()["RootFS"]["Layers"]


def image_id(client, name):
    return client.get(f"/images/{name}/json").json()["Id"]


@contextlib.contextmanager
def stalled_transfer(target):
    """Drops the packets of connections that have brought a megabyte. Yields a function that tells whether it has."""
    chain = "type filter hook input priority 0; ip protocol tcp ct bytes > 1000000 counter drop;"
    target.host.run("nft", f"table ip stall {{ chain input {{ {chain} }}; }}")
    try:
        yield lambda: "packets 0 " not in target.host.run("nft", "list", "table", "ip", "stall")
    finally:
        target.host.run("nft", "delete", "table", "ip", "stall")
