"""The clock of simulated nodes. It runs slower in a larger cluster, so that every node gets the same CPU time
in each of its seconds."""

import math
import pathlib
import subprocess
import time

BUILD = pathlib.Path(__file__).resolve().parents[2] / "build/release"
NODES_PER_CPU = 10

slowdown = 1
slow_since = 0


def set_up(nodes, cpus):
    """Chooses the slowdown, and returns the environment that applies it to a droverd."""
    global slowdown, slow_since
    slow_since = int(time.time())
    slowdown = math.ceil(nodes / cpus / NODES_PER_CPU)
    subprocess.run(["cmake", "--build", BUILD, "--target", "drover-bench-clock"], check=True, stdout=subprocess.DEVNULL)
    return (f"LD_PRELOAD={BUILD}/test/bench/libdrover-bench-clock.so", f"DROVER_SLOWDOWN={slowdown}",
            f"DROVER_SLOW_SINCE={slow_since}")


def now():
    return time.monotonic() / slowdown


def unix_time():
    return slow_since + (time.time() - slow_since) / slowdown


def sleep(seconds):
    time.sleep(seconds * slowdown)
