"""The HTTP server and the routes that every driver's service has. harness.py describes them."""

import json
import os
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

VALUES = (-7, "it's é", True, 1.5, b"\x00\xff", [1, 2])

Reply = tuple[int, object]


def parameters_of(sql: str) -> list[int]:
    return [1] if "$1" in sql else []


def serve(answer: Callable[[str, str], Reply]) -> None:
    """`answer` takes a request's path and body."""

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status, body = answer(self.path, self.rfile.read(int(self.headers.get("Content-Length", 0))).decode())
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
