"""A server like a managed one: it accepts only TLS, uses SCRAM, and our login is no superuser."""

import os
import subprocess
from urllib.parse import urlsplit

import psycopg
from harness import (
    OVERSELL,
    SAFE_SALE,
    TESTS,
    Case,
    file_of,
    full_tier,
    post,
    python,
    session,
)

SUPPORT = TESTS.parents[1] / "test-support"


class Managed(Case):
    def setUp(self) -> None:
        super().setUp()
        certificates = self.folder.parent / "certificates"
        certificates.mkdir()
        subprocess.run([SUPPORT / "throwaway-certificates.sh", certificates], check=True)
        # The server ends when we close its input.
        command = [str(SUPPORT / "throwaway-postgres.sh"), "sh", "-c", "echo $INTERLEAVE_TEST_POSTGRES; cat"]
        env = {**os.environ, "PG_TLS": str(certificates)}
        server = self.enterContext(
            subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        )
        assert server.stdout
        url = server.stdout.readline().strip()
        self.assertTrue(url, "the server did not start")
        with psycopg.connect(url, autocommit=True) as admin:
            admin.execute("set password_encryption = 'scram-sha-256'")
            admin.execute("create role tenant login createdb password 'p@ss word'")
        options = f"sslmode=verify-full&sslrootcert={certificates / 'ca.pem'}"
        self.postgres = f"postgres://tenant:p%40ss%20word@localhost:{urlsplit(url).port}/postgres?{options}"

    def test_race_is_found(self) -> None:
        self.assert_broken(file_of(session(post(*OVERSELL))))

    @full_tier
    def test_fix_holds_with_locks_and_crashes(self) -> None:
        self.assert_holds(
            file_of(session(post(*SAFE_SALE, isolation="read committed")), faults=["crash"]), "--preemptions", "1"
        )

    @full_tier
    def test_libpq_logs_in_without_channel_binding(self) -> None:
        self.assert_holds(file_of(session(post(*SAFE_SALE)), service={"command": python("python/with_psycopg.py")}))
