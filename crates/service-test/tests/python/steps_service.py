"""A service that runs the steps in each request's body. It runs those in START first, and polls with those in JOB."""

import json
import os
import threading
from email.parser import BytesParser
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

import psycopg
import steps


def parts_of(content_type: str, body: bytes) -> str:
    message = BytesParser().parsebytes(f"Content-Type: {content_type}\r\n\r\n".encode() + body)
    parts = {}
    for part in list(message.walk())[1:]:
        content = part.get_payload(decode=True)
        assert isinstance(content, bytes)
        name = part.get_param("name", header="content-disposition")
        parts[name] = {"filename": part.get_filename(), "type": part["content-type"], "hex": content.hex()}
    return json.dumps(parts)


def status_after(work: dict[str, Any], values: dict[str, Any]) -> int:
    try:
        steps.run(work["steps"], values)
    except steps.Stopped as stopped:
        return stopped.status
    except psycopg.Error as error:
        print("the request failed:", error, flush=True)
        return int(work.get("on_error", 500))
    return int(work.get("answer", 200))


class Handler(BaseHTTPRequestHandler):
    def read_work(self) -> dict[str, Any]:
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if self.headers.get_content_type() == "multipart/form-data":
            parts = parts_of(self.headers["Content-Type"], body)
            return {"steps": ["insert into upload values (%(parts)s)"], "values": {"parts": parts}}
        return dict(json.loads(body))

    def do_POST(self) -> None:
        work = self.read_work()
        values = work.get("values", {})
        if "Cookie" in self.headers:
            values["cookie"] = self.headers["Cookie"]
        self.send_response(status_after(work, values))
        if "set_cookie" in work:
            self.send_header("Set-Cookie", work["set_cookie"])
        if "retry_after" in work:
            self.send_header("Retry-After", work["retry_after"])
        body = json.dumps(work.get("reply", {})).encode()
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_: object) -> None:
        pass


if "START" in os.environ:
    steps.run(steps.steps_in("START"), {})
if "JOB" in os.environ:
    threading.Thread(target=steps.poll, daemon=True).start()
ThreadingHTTPServer(("127.0.0.1", int(os.environ["PORT"])), Handler).serve_forever()
