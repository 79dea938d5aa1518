"""A mock of ACME Renewal Information (RFC 9773), which Debian 12's Pebble lacks.

usage: renewal_server.py PEBBLE_DIRECTORY PORT CERTIFICATE KEY FOLDER

It serves Pebble's directory with the addition of renewalInfo. It appends each identifier that it is asked about to
FOLDER/asked. The window is in the past for the identifier in FOLDER/revoked, and otherwise in the future.
"""

import http.server
import json
import ssl
import sys
import urllib.request
from pathlib import Path


class Requests(http.server.BaseHTTPRequestHandler):
    def do_GET(self):  # noqa: N802
        if self.path == "/dir":
            trust = ssl.create_default_context(cafile=certificate)
            with urllib.request.urlopen(pebble, context=trust) as response:
                body = json.load(response) | {"renewalInfo": f"https://{self.headers['Host']}/renewal-info"}
        else:
            identifier = self.path.removeprefix("/renewal-info/")
            revoked = Path(folder, "revoked")
            year = 2020 if revoked.exists() and revoked.read_text() == identifier else 2200
            body = {"suggestedWindow": {"start": f"{year}-01-02T04:00:00Z", "end": f"{year}-01-03T04:00:00Z"}}
            with Path(folder, "asked").open("a") as asked:
                print(identifier, file=asked)
        text = json.dumps(body).encode()
        self.send_response(200)
        self.send_header("Retry-After", "60")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)


if __name__ == "__main__":
    pebble, port, certificate, key, folder = sys.argv[1:]
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(certificate, key)
    server = http.server.ThreadingHTTPServer(("", int(port)), Requests)
    server.socket = context.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
