"""Mocks of sign-in providers: GitHub, written from its documentation, and an OIDC issuer that signs wrong tokens."""

import base64
import hashlib
import hmac
import http.server
import json
import secrets
import ssl
import threading
import time
from urllib.parse import parse_qsl, urlencode, urlsplit

from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import padding, rsa

from harness.identity_servers import CLIENT_SECRET


def _base64url(data):
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()


class _Mock:
    """A subclass's `respond(path, parameters, headers)` returns the status, the JSON and further headers."""

    def __init__(self, lan):
        mock = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_GET(self):
                url = urlsplit(self.path)
                form = self.rfile.read(int(self.headers.get("Content-Length", 0))).decode()
                status, body, headers = mock.respond(url.path, dict(parse_qsl(form or url.query)), self.headers)
                data = body if isinstance(body, bytes) else json.dumps(body).encode()
                self.send_response(status)
                for name, value in {"Content-Length": len(data), **headers}.items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(data)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(lan.certificate, lan.key)
        self._server = http.server.ThreadingHTTPServer((lan.address, 0), Handler, bind_and_activate=False)
        self._server.socket.close()
        self._server.socket = tls.wrap_socket(lan.socket(), server_side=True)
        self._server.socket.bind((lan.address, 0))
        self._server.socket.listen()
        self.url = f"https://{lan.address}:{self._server.socket.getsockname()[1]}"
        self.settings = {"client_id": "drover", "client_secret": CLIENT_SECRET, "ca": lan.ca}
        self.grants = {}

    def __enter__(self):
        threading.Thread(target=self._server.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self._server.shutdown()
        self._server.server_close()

    def authorize(self, url, account):
        """Returns the URL to which the provider sends the browser."""
        assert url.startswith(f"{self.url}{self.AUTHORIZE}?")
        query = dict(parse_qsl(urlsplit(url).query))
        assert query["code_challenge_method"] == "S256"
        code = secrets.token_hex(10)
        self.grants[code] = query, account
        return f"{query['redirect_uri']}?{urlencode({'code': code, 'state': query['state']})}"


class GitHub(_Mock):
    """An account is {"id", "login", "orgs", "teams"}, and may have "failures": responses by path and page."""

    AUTHORIZE = "/login/oauth/authorize"

    def __init__(self, lan):
        super().__init__(lan)
        self.settings["url"] = self.url
        self.tokens = {}

    def _token(self, form):
        if (form["client_id"], form["client_secret"]) != ("drover", CLIENT_SECRET):
            return {"error": "incorrect_client_credentials"}
        query, account = self.grants.pop(form["code"], ({}, None))
        if query.get("code_challenge") != _base64url(hashlib.sha256(form["code_verifier"].encode()).digest()):
            return {"error": "bad_verification_code"}
        if form["redirect_uri"] != query["redirect_uri"]:
            return {"error": "redirect_uri_mismatch"}
        token = "gho_" + secrets.token_hex(18)
        self.tokens[token] = query["scope"], account
        return {"access_token": token, "scope": query["scope"], "token_type": "bearer"}

    def respond(self, path, parameters, headers):
        if path == "/login/oauth/access_token":
            body = self._token(parameters)
            return 200, body if headers["Accept"] == "application/json" else urlencode(body).encode(), {}
        scope, account = self.tokens.get(headers.get("Authorization", "").removeprefix("Bearer "), (None, None))
        if not account or not headers["User-Agent"]:
            return 401, {"message": "Bad credentials"}, {}
        page, size = int(parameters.get("page", 1)), min(int(parameters.get("per_page", 30)), 100)
        if failure := account.get("failures", {}).get((path, page)):
            return failure
        if path == "/api/v3/user":
            return 200, {"id": account["id"], "login": account["login"]}, {}
        if path not in ("/api/v3/user/orgs", "/api/v3/user/teams") or scope != "read:org":
            return 404, {"message": "Not Found"}, {}
        items = account.get(path.rpartition("/")[2], [])
        link = {"Link": f'<{self.url}{path}?per_page={size}&page={page + 1}>; rel="next"'}
        return 200, items[(page - 1) * size:page * size], link if page * size < len(items) else {}


class FaultyIssuer(_Mock):
    """An account is the claims that replace the right ones, and may have "signature" and "userinfo"."""

    AUTHORIZE = "/authorize"

    def __init__(self, lan):
        super().__init__(lan)
        self.settings["issuer"] = self.url
        self.keys = {name: rsa.generate_private_key(65537, bits)
                     for name, bits in (("right", 2048), ("foreign", 2048), ("short", 1024))}
        self.userinfo = None

    def _token(self, signature, claims):
        algorithm = signature if signature in ("none", "HS256") else "RS256"
        header = {"alg": algorithm, "kid": "short" if signature == "short" else "right"}
        signed = ".".join(_base64url(json.dumps(each).encode()) for each in (header, claims)).encode()
        if algorithm == "RS256":
            proof = self.keys[signature].sign(signed, padding.PKCS1v15(), hashes.SHA256())
        else:
            public = self.keys["right"].public_key().public_bytes(serialization.Encoding.PEM,
                                                                  serialization.PublicFormat.SubjectPublicKeyInfo)
            proof = hmac.digest(public, signed, "sha256") if algorithm == "HS256" else b""
        return f"{signed.decode()}.{_base64url(proof)}"

    def _public(self, name):
        key = self.keys[name].public_key()
        modulus = key.public_numbers().n.to_bytes(key.key_size // 8, "big")
        return {"kty": "RSA", "kid": name, "e": "AQAB", "n": _base64url(modulus)}

    def respond(self, path, parameters, headers):
        if path == "/.well-known/openid-configuration":
            return 200, {"issuer": self.url, "authorization_endpoint": f"{self.url}/authorize",
                         "token_endpoint": f"{self.url}/token", "jwks_uri": f"{self.url}/keys",
                         "userinfo_endpoint": f"{self.url}/userinfo",
                         "token_endpoint_auth_methods_supported": ["client_secret_post"]}, {}
        if path == "/keys":
            return 200, {"keys": [self._public("short"), self._public("right")]}, {}
        if path == "/userinfo":
            return (200, self.userinfo, {}) if self.userinfo else (500, {}, {})
        if parameters.get("client_secret") != CLIENT_SECRET:
            return 401, {"error": "invalid_client"}, {}
        query, account = self.grants.pop(parameters["code"])
        claims = {"iss": self.url, "aud": "drover", "sub": "mallory", "nonce": query["nonce"],
                  "exp": int(time.time()) + 300, **account}
        self.userinfo = claims.pop("userinfo", {"sub": claims["sub"]})
        return 200, {"access_token": "opaque", "id_token": self._token(claims.pop("signature", "right"), claims)}, {}
