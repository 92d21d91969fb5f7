"""Starts the PostgreSQL and the Redis that a user develops with, which no test may change."""

import json
import os
import socket
import subprocess
import tempfile
from pathlib import Path
from unittest import mock
from urllib.parse import urlsplit

import redis
from harness import Table, python, session, wait_until
from scripted import ScriptedCase, query

PROGRAM = python("python/with_settings.py")
PASSWORD = "development"
# It may still read the test's programs, but has none of the privileges that the guard could use.
AS_NOBODY = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"]
AS_NOBODY += ["--inh-caps=+dac_override", "--ambient-caps=+dac_override"]


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def shop(**env: str) -> Table:
    """Both the setup and the service write to PostgreSQL and to Redis."""
    return {
        "service": {"command": PROGRAM, "env": env},
        "setup": {"command": f"{PROGRAM} migrate"},
        "session": [session({"path": "/"})],
        "preemptions": 0,
        "settle_ms": 50,
        "invariant": [{"name": "the rule", "sql": "select n = 1 + 2 from counter"}],
    }


class DevelopmentCase(ScriptedCase):
    def setUp(self) -> None:
        super().setUp()
        self.sockets = Path(self.enterContext(tempfile.TemporaryDirectory(prefix="interleave-sockets-")))
        self.sockets.chmod(0o777)
        with mock.patch.dict(os.environ, PG_SOCKETS=str(self.sockets)):
            self.database_url = self.start_postgres()
        query(self.database_url, "create table counter as select 77 as n")
        self.start_redis()
        self.settings = {"DATABASE_URL": self.database_url, "REDIS_URL": self.redis_url}

    def start_redis(self) -> None:
        self.redis_port, self.redis_socket = free_port(), self.sockets / "cache.sock"
        self.redis_url = f"redis://:{PASSWORD}@localhost:{self.redis_port}/0"
        options = {"port": self.redis_port, "bind": "127.0.0.1", "unixsocket": self.redis_socket, "save": ""}
        options |= {"requirepass": PASSWORD, "dir": self.sockets, "unixsocketperm": 777}
        arguments = [word for name, value in options.items() for word in (f"--{name}", str(value))]
        server = self.enterContext(subprocess.Popen(["redis-server", *arguments], stdout=subprocess.DEVNULL))
        self.addCleanup(server.kill)
        wait_until(lambda: self.redis_socket.exists() or server.poll() is not None, "Redis had started")
        self.cache = self.enterContext(redis.Redis.from_url(self.redis_url))
        self.cache.set("cart", "lamp")

    def database_socket_url(self) -> str:
        url = urlsplit(self.database_url)
        return f"postgres://{url.username}:{url.password}@{url.path}?host={self.sockets}&port={url.port}"

    def write_dotenv(self, **settings: str) -> None:
        lines = [f"{name}={value}\n" for name, value in (self.settings | settings).items()]
        (self.folder / ".env").write_text("".join(lines))

    def write_configuration(self, **settings: str) -> None:
        (self.folder / "settings.json").write_text(json.dumps(self.settings | settings))

    def drop_privileges(self) -> None:
        self.launcher = AS_NOBODY if os.geteuid() == 0 else []

    def assert_untouched(self) -> None:
        self.assertEqual(query(self.database_url, "select n from counter"), [(77,)])
        self.assertEqual(self.cache.keys(), [b"cart"])

    def assert_led_to_ours(self, file: Table) -> None:
        notes = " ".join(self.assert_holds(file)["notes"])
        self.assertIn(f"PostgreSQL at 127.0.0.1:{urlsplit(self.database_url).port}", notes)
        self.assertRegex(notes, rf"Redis at \S+:{self.redis_port}")
        self.assert_untouched()
