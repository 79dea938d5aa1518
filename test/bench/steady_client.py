#!/usr/bin/python3
"""usage: steady_client.py PORT HOST RATE ADDRESS: asks ADDRESS:PORT so many times a second, each time by a connection of its
own, for http://HOST/ready, until its input ends. Then prints JSON: how many there were, and of each that had no 200
within a second when it was sent and what became of it."""

import asyncio
import json
import sys
import time

PORT, HOST, RATE = int(sys.argv[1]), sys.argv[2], float(sys.argv[3])
failed = []


async def ask():
    sent, met = time.time(), "not connected"
    try:
        async with asyncio.timeout(1):
            reader, writer = await asyncio.open_connection(sys.argv[4], PORT)
            met = "not answered"
            writer.write(f"GET /ready HTTP/1.0\r\nHost: {HOST}\r\n\r\n".encode())
            answer = await reader.read()
            writer.close()
        if b" 200 " not in answer[:20]:
            failed.append((sent, answer.partition(b"\r\n")[0].decode(errors="replace") or "closed without an answer"))
    except TimeoutError:
        failed.append((sent, met))
    except OSError as fault:
        failed.append((sent, type(fault).__name__))


async def main():
    ended = asyncio.get_running_loop().run_in_executor(None, sys.stdin.read)
    began, count, asking = time.monotonic(), 0, set()
    while not ended.done():
        while count < (time.monotonic() - began) * RATE and len(asking) < 2 * RATE:
            task = asyncio.create_task(ask())
            asking.add(task)
            task.add_done_callback(asking.discard)
            count += 1
        await asyncio.sleep(0.002)
    await asyncio.gather(*asking)
    print(json.dumps({"count": count, "failed": failed}))


asyncio.run(main())
