"""ORMs get the right verdicts, and races that published libraries once had are found, and gone in their fixes."""

import os
import shlex
from pathlib import Path

from harness import TESTS, Case, Table, file_of, python, session

NO_5XX = "no request fails with a 5xx"


def node(name: str) -> str:
    return shlex.join(["node", str(TESTS / "full/dist" / f"{name}.js")])


class Orm:
    """Hides the base class from test discovery."""

    class Tests(Case):
        command: str

        def buyers(self, path: str, invariant: str | None = "select count(*) = 1 from note") -> Table:
            return file_of(
                session({"method": "POST", "path": path}), invariant=invariant, service={"command": self.command}
            )

        def test_lost_update_is_broken(self) -> None:
            self.assert_broken(self.buyers("/broken"))

        def test_lost_update_matches_no_serial_order(self) -> None:
            self.assert_broken(self.buyers("/broken", None), invariant=None)

        def test_fix_holds(self) -> None:
            self.assert_holds(self.buyers("/fixed"))


class Django(Orm.Tests):
    command = python("full/with_django.py")


class SqlAlchemy(Orm.Tests):
    command = python("full/with_sqlalchemy.py")


class Prisma(Orm.Tests):
    command = node("with-prisma")


class Sequelize(Case):
    def find_or_create(self, release: str) -> Table:
        return file_of(
            session({"method": "POST", "path": "/find-or-create"}),
            invariant="select count(*) = 1 from inbox",
            service={"command": node("with-sequelize"), "env": {"RELEASE": release}},
        )

    def test_6_7_0_answers_500(self) -> None:
        report = self.assert_broken(self.find_or_create("6.7.0"), invariant=NO_5XX)
        self.assertIn("25P02", str([step["error"] for step in report["counterexample"]]))

    def test_6_8_0_holds(self) -> None:
        self.assert_holds(self.find_or_create("6.8.0"))


class OauthToolkit(Case):
    def refreshes(self, release: str) -> Table:
        # A virtual environment with the old Django, and a folder for each release in it.
        venv = Path(os.environ["INTERLEAVE_TEST_TOOLKITS"])
        self.env["PYTHONPATH"] = str(venv / release)
        command = shlex.join([str(venv / "bin/python"), str(TESTS / "full/with_oauth_toolkit.py")])
        form = {"grant_type": "refresh_token", "refresh_token": "refresh", "client_id": "client"}
        return file_of(
            session({"path": "/token/", "form": form}, name="client"),
            invariant="select count(*) = 1 from oauth2_provider_accesstoken",
            service={"command": command},
            setup={"command": f"{command} setup"},
        )

    def test_1_0_0_issues_two_access_tokens(self) -> None:
        self.assert_broken(self.refreshes("1.0.0"))

    def test_1_2_0_answers_500(self) -> None:
        self.assert_broken(self.refreshes("1.2.0"), invariant=NO_5XX)

    def test_1_3_3_holds(self) -> None:
        self.assert_holds(self.refreshes("1.3.3"))
