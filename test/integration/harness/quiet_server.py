"""A server for long and quiet exchanges, to be run in a container.

Port 81 speaks HTTP/1.1:
  /socket   upgrades the connection, and echoes
  /stream   begins a response, and ends it when /release is requested
  /never    never responds
  /waiting  tells how many requests for /never are still connected
  /echo     returns the request's X-Large headers as response headers
  others    return the path and X-Forwarded-Prefix
Port 82 echoes.
"""

import http.server
import socketserver
import threading

released = threading.Event()
waiting = set()


def echo(connection):
    while data := connection.recv(4096):
        connection.sendall(data)


class Echo(socketserver.BaseRequestHandler):
    def handle(self):
        echo(self.request)


class Requests(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def respond(self, body, headers=()):
        self.send_response(200)
        for name, value in (*headers, ("Content-Length", len(body))):
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body.encode())

    def do_GET(self):  # noqa: N802
        if self.path == "/socket":
            self.wfile.write(b"HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: echo\r\n\r\n")
            echo(self.connection)
        elif self.path == "/stream":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 10\r\n\r\nbegin\n")
            released.wait()
            self.wfile.write(b"end\n")
        elif self.path == "/release":
            released.set()
            self.respond("")
        elif self.path == "/never":
            waiting.add(self)
            try:
                self.connection.recv(1)
            finally:
                waiting.remove(self)
        elif self.path == "/waiting":
            self.respond(str(len(waiting)))
        elif self.path == "/echo":
            self.respond("", [each for each in self.headers.items() if each[0].lower().startswith("x-large")])
        else:
            self.respond(f"{self.path} {self.headers.get('X-Forwarded-Prefix', '')}")


if __name__ == "__main__":
    threading.Thread(target=socketserver.ThreadingTCPServer(("", 82), Echo).serve_forever).start()
    socketserver.ThreadingTCPServer(("", 81), Requests).serve_forever()
