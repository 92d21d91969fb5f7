"""The keys that real applications need. full/test_options.py has more."""

import socket

from harness import BAD_FILE, OVERSELL, file_of, full_tier, node, post, session
from scripted import (
    ADD,
    COUNTER,
    MIGRATE,
    READ,
    WRITE,
    ScriptedCase,
    call,
    one,
    renamed,
    request,
    scripted,
    two,
)


class Keys(ScriptedCase):
    @full_tier
    def test_preemptions_bound_the_search_unless_the_flag_does(self) -> None:
        file = scripted(two(READ, WRITE), preemptions=1)
        self.assertEqual(self.assert_broken(file)["bound"]["preemptions"], 1)
        self.assertEqual(self.assert_broken(file, "--preemptions", "3")["bound"]["preemptions"], 3)

    @full_tier
    def test_expected_status_is_no_doubt(self) -> None:
        intruder = session(request(READ, answer=403) | {"status": [403]}, name="intruder", copies=1)
        self.assert_holds(scripted(two(ADD), intruder))

    @full_tier
    def test_ignored_column_is_not_compared(self) -> None:
        self.assert_holds(renamed(ignore=["log.label"]))

    @full_tier
    def test_ignore_that_matches_nothing_gets_its_line(self) -> None:
        self.assert_refused(renamed(ignore=["log.lable"]), "log.lable.*no table or column", at="log.lable")

    def test_built_service_with_a_fixed_port_runs_twice_while_another_program_has_that_port(self) -> None:
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        has_broker = "test {{amqp_host}}:{{amqp_port}} = $(echo {{amqp_url}} | cut -d@ -f2)"
        service = {"command": f"test -f built && {has_broker} && PORT={port} {node('habits')}", "port": port}
        self.assert_broken(file_of(session(post(*OVERSELL)), service=service, build="echo once >> built"))
        self.assertEqual((self.folder / "built").read_text(), "once\n")

    @full_tier
    def test_fixed_port_needs_the_guard(self) -> None:
        ended = self.expect(BAD_FILE, file_of(session(post(*OVERSELL)), service={"port": 8080}), "--no-guard")
        self.assertIn("listen on PORT", ended.stderr)

    def test_cycle_of_extends_is_refused(self) -> None:
        (self.folder / "base.toml").write_text('extends = "test.toml"')
        self.assert_refused('\nextends = "base.toml"', "cycle.*base.toml extends test.toml", at="extends")

    def test_cookies_and_captures_of_the_setup_reach_the_sessions(self) -> None:
        invite = request(
            "insert into invitation values ('by-sql') returning 'by-mail' as link", call(), set_cookie="id=7"
        )
        captures = {"stored": "sql:select code from invitation", "mailed": "call:/link"}
        accept = one("insert into seen values (%(cookie)s, '{{stored}}', '{{mailed}}')") | {
            "copies": 2,
            "cookies": True,
        }
        sql = "create table invitation (code text); create table seen (cookie text, stored text, mailed text)"
        invariant = "select count(*) = 2 from seen where (cookie, stored, mailed) = ('id=7', 'by-sql', 'by-mail')"
        setup = {"sql": sql, "request": [invite | {"capture": captures}]}
        self.assert_holds(scripted(accept, invariant=invariant, setup=setup))


class Cache(ScriptedCase):
    def test_second_command_does_not_repeat_the_setup(self) -> None:
        (self.folder / "schema.sql").write_text(COUNTER)
        file = scripted(two(READ, WRITE), setup={"command": MIGRATE, "cache": ["*.sql"]})
        self.assert_broken(file)
        report = self.assert_broken(file)
        self.assertEqual((self.folder / "migrations.log").read_text(), "migrated\n")
        self.assertRegex(" ".join(report["notes"]), r"came from the cache.*\*\.sql")
