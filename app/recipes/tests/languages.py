"""Says for each language which files a recipe has, how their copies are compiled, and how a worker starts.

A language's build folder has a subfolder such as `v7` for each variant: a recipe as it is, or with one mutation.
"""

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

RECIPES = Path(__file__).resolve().parent.parent
# These JVMs are short-lived, so a fast start matters more than fast code. A killed one would leave its perf data behind.
JVM_OPTIONS = ["-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"]

Command = list[str | Path]


def build_python(_folder: Path) -> Command:
    return [sys.executable, RECIPES / "tests/worker.py"]


def build_typescript(folder: Path) -> Command:
    """The linters check the types; mutants need not pass."""
    (folder / "tests").mkdir()
    for name in ("pool.ts", "transaction.ts", "tests/worker.ts", "tests/helpers.ts"):
        shutil.copy(RECIPES / name, folder / name)
    options = {"target": "ES2022", "module": "ES2022", "noCheck": True, "noResolve": True, "types": []}
    (folder / "tsconfig.json").write_text(json.dumps({"compilerOptions": options}))
    (folder / "package.json").write_text(json.dumps({"type": "module"}))
    subprocess.run([RECIPES / "node_modules/.bin/tsc", "--project", folder], check=True)
    (folder / "node_modules").symlink_to(RECIPES / "node_modules")
    return ["node", folder / "tests/worker.js"]


def java_classpath(folder: Path) -> str:
    """The compiled classes, and the jars that scripts/recipes.sh had Maven list."""
    return f"{folder / 'classes'}{os.pathsep}{(RECIPES / 'target/classpath').read_text()}"


def java_command(folder: Path, main_class: str) -> Command:
    return ["java", *JVM_OPTIONS, "-cp", java_classpath(folder), f"recipes.tests.{main_class}"]


def build_java(folder: Path) -> Command:
    """Moves each variant into a package of its name, so that one run of javac and one JVM serve all."""
    variants = list(folder.rglob("*.java"))
    for path in variants:
        package = path.relative_to(folder).parts[0]
        text = re.sub(r"^package .*", f"package {package};", path.read_text())
        path.write_text(text.replace("import recipes.", f"import {package}."))
    sources = [*variants, RECIPES / "Database.java", *RECIPES.glob("tests/*.java")]
    options = [f"-J{option}" for option in JVM_OPTIONS]
    subprocess.run(["javac", *options, "-cp", java_classpath(folder), "-d", folder / "classes", *sources], check=True)
    return java_command(folder, "Worker")


def build_go(folder: Path) -> Command:
    """Links every variant into one worker, with a generated file that registers their exported functions."""
    imports, entries = [], []
    for path in folder.glob("*/*/handler.go"):
        variant, recipe, _ = path.relative_to(folder).parts
        imports.append(f'import {variant} "interleave.invalid/recipes/{variant}/{recipe}"')
        for function in re.findall(r"^func ([A-Z]\w*)", path.read_text(), re.MULTILINE):
            entries.append(f'handlers["{variant}.{function.lower()}"] = {variant}.{function}')
    (folder / "handlers.go").write_text("\n".join(["package main", *imports, "func init() {", *entries, "}"]))
    for name in ("go.mod", "go.sum", "tests/worker.go"):
        shutil.copy(RECIPES / name, folder)
    subprocess.run(["go", "build", "-buildvcs=false", "-ldflags=-w", "-o", "worker"], cwd=folder, check=True)
    return [folder / "worker"]


@dataclass(frozen=True)
class Language:
    name: str
    handler: str
    # The files beside the recipes' folders that a mutation may change too.
    shared: tuple[str, ...]
    # The delimiter of the strings that hold SQL, as a regular expression.
    quote: str
    # Compiles a build folder, and returns the command that starts a worker.
    build: Callable[[Path], Command]


TYPESCRIPT = Language("typescript", "handler.ts", ("transaction.ts",), "`", build_typescript)
PYTHON = Language("python", "handler.py", (), '"""', build_python)
JAVA = Language("java", "Handler.java", ("Database.java",), '"""|"', build_java)
GO = Language("go", "handler.go", (), "`", build_go)
LANGUAGES = (TYPESCRIPT, PYTHON, JAVA, GO)
