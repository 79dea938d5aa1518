"""Servers and clients of what is more than plain HTTP. Usage: protocols.py serve | websocket | grpc

The server echoes WebSocket messages at port 81, and a gRPC stream at port 82. Clients ask port 80 of localhost."""

import asyncio
import concurrent.futures
import sys

import grpc
import websockets


async def serve():
    async def echo(socket):
        async for message in socket:
            await socket.send(message)

    server = grpc.server(concurrent.futures.ThreadPoolExecutor(2))
    methods = {"Echo": grpc.stream_stream_rpc_method_handler(lambda messages, _: (each.upper() for each in messages))}
    server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("test", methods)])
    server.add_insecure_port("0.0.0.0:82")
    server.start()
    async with websockets.serve(echo, "0.0.0.0", 81):
        await asyncio.Future()


async def websocket():
    """Each line of its input, on one connection."""
    async with websockets.connect("ws://127.0.0.1/socket") as socket:
        for line in sys.stdin:
            await socket.send(line)
            print(await socket.recv(), end="", flush=True)


async def call():
    with grpc.insecure_channel("127.0.0.1:80") as channel:
        print(b" ".join(channel.stream_stream("/test/Echo")(iter([b"one", b"two"]), timeout=5)).decode())


asyncio.run({"serve": serve, "websocket": websocket, "grpc": call}[sys.argv[1]]())
