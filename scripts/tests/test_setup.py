"""Tests what a first build does on machines that differ from ours. `./dev test lint` runs these tests."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
ADD_TARGET = "rustup target add wasm32-unknown-unknown"
# Stand-ins for the programs of a Debian without the wasm target, where rustup cannot download and sudo needs a password.
MACHINE = {"rustc": "exit 1", "rustup": "exit 1", "id": "echo 1000", "sudo": "exit 1", "dpkg-query": "exit 1", "apt-get": "exit 1"}


def shell(command: str, **variables: str) -> subprocess.CompletedProcess[str]:
    environment = os.environ | variables
    return subprocess.run(["bash", "-c", command], cwd=ROOT, env=environment, capture_output=True, encoding="utf-8", check=False)


def get_wasm_target(programs: dict[str, str]) -> tuple[subprocess.CompletedProcess[str], str]:
    """Asks for the target as `cargo run` does. Returns the result, and a line for each call of a stand-in."""
    with tempfile.TemporaryDirectory() as folder:
        for name, script in (MACHINE | programs).items():
            Path(folder, name).write_text(f'#!/bin/sh\necho "{name} $*" >>"{folder}/calls"\n{script}\n')
            Path(folder, name).chmod(0o755)
        ran = shell(
            "crates/site-builder/wasm-toolchain.sh unattended",
            PATH=f"{folder}:{os.environ['PATH']}",
            XDG_CACHE_HOME=folder,
            INTERLEAVE_WASM="",
            RUSTUP_AUTO_INSTALL="1",
        )
        return ran, Path(folder, "calls").read_text()


class WasmTarget(unittest.TestCase):
    def test_rustup_is_asked_first(self) -> None:
        ran, calls = get_wasm_target({"rustup": "exit 0"})
        self.assertEqual(ran.stdout, "own\n")
        self.assertIn("wasm32-unknown-unknown", ran.stderr)
        self.assertIn(ADD_TARGET, calls)
        self.assertNotIn("sudo", calls)

    def test_packages_are_named_and_installed_where_sudo_needs_no_password(self) -> None:
        ran, calls = get_wasm_target({"sudo": "exit 0"})
        self.assertEqual(ran.stdout, "debian\n")
        self.assertIn("rustc-web rust-web-src", ran.stderr)
        self.assertRegex(calls, "sudo .*apt-get .*install .*rustc-web")

    def test_apt_may_not_remove_the_systems_rust(self) -> None:
        ran, _ = get_wasm_target({"id": "echo 0", "apt-get": 'case "$*" in *--no-remove*) exit 100 ;; esac'})
        self.assertEqual((ran.returncode, ran.stdout), (1, ""))
        self.assertIn(ADD_TARGET, ran.stderr)

    def test_installed_packages_need_no_sudo(self) -> None:
        ran, calls = get_wasm_target({"dpkg-query": "echo installed"})
        self.assertEqual(ran.stdout, "debian\n")
        self.assertNotIn("sudo", calls)

    def test_the_command_is_named_instead_of_asking_for_a_password(self) -> None:
        ran, calls = get_wasm_target({})
        self.assertEqual((ran.returncode, ran.stdout), (1, ""))
        self.assertIn(ADD_TARGET, ran.stderr)
        self.assertEqual(re.findall("sudo.*", calls), ["sudo -n true"])

    def test_the_command_is_named_where_apt_lacks_the_packages(self) -> None:
        ran, _ = get_wasm_target({"id": "echo 0"})
        self.assertEqual((ran.returncode, ran.stdout), (1, ""))
        self.assertIn(ADD_TARGET, ran.stderr)


class Platforms(unittest.TestCase):
    def test_a_build_for_windows_stops_before_it_compiles(self) -> None:
        ran = shell("env -u RUSTFLAGS cargo build --offline --target x86_64-pc-windows-msvc")
        self.assertIn("WSL or Docker", ran.stderr)
        self.assertNotIn("Compiling", ran.stderr)

    def test_open_files_are_raised_as_far_as_the_hard_limit(self) -> None:
        ran = shell("ulimit -Sn 256 && ulimit -Hn 1000 && scripts/with-open-files.sh sh -c 'ulimit -Sn; exit 7'")
        self.assertEqual((ran.returncode, ran.stdout), (7, "1000\n"))

    def test_images_and_workflows_pin_the_rust_of_the_manifest(self) -> None:
        [version] = re.findall(r'rust-version = "(.+)"', (ROOT / "Cargo.toml").read_text())
        for path in [ROOT / "Dockerfile", ROOT / ".devcontainer/devcontainer.json", *ROOT.glob(".github/workflows/*")]:
            pinned = re.findall(r"(?:rust:(?=\d)|toolchain install |rustup default )([\w.]+)", path.read_text())
            self.assertEqual(set(pinned), {version}, path)
