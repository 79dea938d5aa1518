"""Names as the resolvers of glibc and musl find them, whatever resolv.conf and Rancher's labels say."""

import subprocess
from pathlib import Path

import pytest

from harness.cluster import clustered
from harness.engine import wait_until
from harness.spanning import address, inside, networked, tidy
from test_cluster_dns import aliased, outside  # noqa: F401  (outside is a fixture)

OUTSIDE = ["192.0.2.7"]
DNS = "io.rancher.container.dns"


@pytest.fixture(scope="module")
def cluster(lab, outside, workdir, config_dir):  # noqa: F811
    with clustered(lab, workdir, config_dir, "--dns-servers", lab.hosts[0].address, "--metrics-listen=127.0.0.1:9323") as nodes:
        yield nodes


@pytest.fixture(scope="module")
def libraries(tmp_path_factory):
    """A folder with harness/resolve.c as each C library runs it."""
    folder = tmp_path_factory.mktemp("resolvers")
    for name, compiler in (("glibc", "gcc"), ("musl", "musl-gcc")):
        subprocess.run([compiler, "-static", "-o", folder / name, Path(__file__).parent / "harness/resolve.c"],
                       check=True, capture_output=True)  # fmt: skip
    return folder


def of(project, service, **more):
    return {"com.docker.compose.project": project, "com.docker.compose.service": service} | more


@pytest.fixture
def web(cluster):
    """The addresses of a service with one container, on the second host."""
    one, two, _ = cluster
    one.docker("network", "create", "--label", "com.docker.compose.project=shop", "app")
    networked(one, two, "shop-web-1", Hostname="front", Labels=of("shop", "web", tier="front"), **aliased("www"))
    yield [address(one, "shop-web-1")]
    tidy(cluster)


def finds(node, libraries, expected, labels=(), network="app", **host):
    """A new container of that project, by each library; its id."""
    asks = networked(node, node, "", network, start=False, Labels=of("shop", "api") | dict(labels),
                     HostConfig={"Binds": [f"{libraries}:/resolve:ro"]} | host)  # fmt: skip
    node.docker("start", asks)
    for library in ("glibc", "musl"):

        def found():
            lines = node.docker("exec", asks, f"/resolve/{library}", *expected).splitlines()  # noqa: B023
            return {name: sorted(rest) for name, *rest in map(str.split, lines)}

        wait_until(lambda: found() == expected, 3, what=lambda: f"{library} with {labels} {host}: {found()}")  # noqa: B023
    return asks


def test_every_form_of_name_whatever_resolv_conf_says(cluster, libraries, web):
    one = cluster[0]
    short = one.containers()["shop-web-1"][0][:12]
    names = ("shop-web-1", "front", "www", "WWW", short, "web", "web.shop", "www.app", "tasks.web", "web.drover.internal",
             "web.shop.rancher.internal")  # fmt: skip
    expected = dict.fromkeys(names, web) | {"nobody": [], "far.example": OUTSIDE}
    finds(one, libraries, expected)
    finds(one, libraries, expected, DnsOptions=["ndots:5"], DnsSearch=["corp.invalid"])
    own = libraries / "resolv.conf"
    own.write_text(f"nameserver {one.host.address}\nsearch corp.invalid\noptions ndots:2\n")
    subprocess.run([*one.host.inside("mount", "pid"), "mount", "--bind", own, "/etc/resolv.conf"], check=True)
    try:
        asks = finds(one, libraries, expected)
        assert "corp.invalid" in one.docker("exec", asks, "cat", "/etc/resolv.conf")
    finally:
        subprocess.run([*one.host.inside("mount", "pid"), "umount", "/etc/resolv.conf"], check=True)
    figures = dict(each.rsplit(" ", 1) for each in inside(one, "curl", "-s", "http://127.0.0.1:9323/metrics").splitlines())
    for series in ('queries_total{type="AAAA"}', 'responses_total{code="NXDOMAIN"}', "query_duration_seconds_count"):
        assert float(figures[f"drover_dns_{series}"]) > 0
    assert "far.example" not in one.log()


def test_ranchers_labels_choose_who_answers(cluster, libraries, web):
    one = cluster[0]
    finds(one, libraries, {"web": [], "web.shop": [], "far.example": OUTSIDE}, {DNS: "false"})
    finds(one, libraries, {"web": [], "web.shop": web}, {f"{DNS}.priority": "none"})
    last = {f"{DNS}.priority": "service_last"}
    finds(one, libraries, {"web": OUTSIDE, "web.shop": web}, last, DnsSearch=["corp.example"])
    finds(one, libraries, {"web": web}, last, DnsSearch=["corp.invalid"])
    ask = ("timeout", "1", "busybox", "nslookup", "web.shop", "169.254.169.250")
    assert web[0] not in inside(one, *ask, check=False), "nobody has asked for names on the host's network"
    asks = finds(one, libraries, {"web": web, "far.example": OUTSIDE}, {DNS: "true"}, "host")
    one.docker("exec", asks, "ping", "-c", "1", "web")
    assert one.docker("exec", asks, "wget", "-qO-", "http://rancher-metadata/latest/self/host/name") == one.name


def test_ranchers_selectors_link_and_adopt(cluster, libraries, web):
    one, _, three = cluster
    selector = "io.rancher.service.selector."
    finds(one, libraries, {"web": web}, of("blog", "api") | {selector + "link": "tier = front"})
    finds(one, libraries, {"web": []}, of("blog", "api") | {selector + "link": "tier = back"})
    networked(one, three, "shop-all-1", Labels=of("shop", "all") | {selector + "container": "tier in (front, edge)"})
    own = [address(one, "shop-all-1")]
    finds(one, libraries, {"all": sorted(web + own), "shop-all-1": own})
