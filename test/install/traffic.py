"""Requests an application from every server in turn, and counts the failures."""

import contextlib
import os
import signal

CLIENT = """
import http.client, signal, time
stop = []
signal.signal(signal.SIGTERM, lambda *_: stop.append(1))
done = failed = 0
print(flush=True)
while not stop:
    try:
        connection = http.client.HTTPConnection(f"10.98.0.{done % 3 + 1}", 80 if done % 2 else 8080, timeout=5)
        connection.request("GET", "/hostname", headers={"Host": "plain.example"})
        failed += connection.getresponse().status != 200
        connection.close()
    except OSError:
        failed += 1
    done += 1
    time.sleep(0.02)
print(done, failed)
"""

SERVICE = ["service", "create", "--quiet", "--name", "plain", "--replicas", "3", "--init", "--publish", "8080:80",
           "--label", "io.drover.lb.plain.host=plain.example", "--no-resolve-image",
           "busybox", "httpd", "-f", "-h", "/etc"]


def containers(servers):
    """Returns the running containers of each engine, with the times at which they started."""
    script = "export DOCKER_CONTEXT=default; docker ps -q | xargs -r docker inspect -f '{{.Id}} {{.State.StartedAt}}'"
    return [sorted(servers.shell(number, script).splitlines()) for number in (1, 2, 3)]


@contextlib.contextmanager
def watched(servers):
    """Yields a dictionary that afterwards has the numbers of requests, failures and changed nodes."""
    before, result = containers(servers), {}
    client = servers.start("sh", "-c", 'echo $$; exec /usr/bin/python3 -c "$0"', CLIENT)
    pid = int(client.stdout.readline())
    client.stdout.readline()
    try:
        yield result
    finally:
        os.kill(pid, signal.SIGTERM)
        result["requests"], result["failed"] = map(int, client.communicate()[0].split())
    result["restarted"] = sum(old != new for old, new in zip(before, containers(servers)))
