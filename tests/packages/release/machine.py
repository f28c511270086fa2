"""A job's machine: a clean Debian root with the tools of the job's runner or image."""

import os
import re
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import TextIO

from expressions import UnsupportedError

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
WORK = ROOT / "target/rehearsal"
ARTIFACTS = WORK / "artifacts"
# What the registries hold, and their certificate.
PUBLISHED = WORK / "published"
REPOSITORY = WORK / "repository"

# Each runner, with its `runner.arch`.
RUNNERS = {"ubuntu-24.04": "X64", "ubuntu-24.04-arm": "ARM64", "macos-15": "ARM64"}
RUST_IMAGE = re.compile(r"rust:[\d.]+-bookworm")
NODE_PROGRAMS = ["node", "npm", "npx"]
RUST_PROXIES = ["cargo", "rustc", "rustdoc", "cargo-fmt", "rustfmt", "cargo-clippy", "clippy-driver"]
# How this machine reaches the package registries.
NETWORK_SETTINGS = re.compile(r"(?i)(https?|no)_proxy|pip_index_url|npm_config_registry")
CA_SETTINGS = ["SSL_CERT_FILE", "CURL_CA_BUNDLE", "NODE_EXTRA_CA_CERTS", "PIP_CERT", "REQUESTS_CA_BUNDLE"]


@dataclass(frozen=True)
class Release:
    version: str
    # With these, nothing is compiled.
    programs: Path | None
    # The network of the stand-ins, which has only loopback.
    loopback: Path


def output(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def root_of(runner: str, image: str | None) -> str:
    """The name of the Debian root that imitates this runner or image. tests/packages/rehearse creates the roots."""
    if runner not in RUNNERS:
        raise UnsupportedError(f"unknown runner: {runner}")
    if image and not RUST_IMAGE.fullmatch(image):
        raise UnsupportedError(f"unknown image: {image}")
    return "rust-image" if image else "runner"


class Machine:
    def __init__(self, name: str, root: str, release: Release, log: TextIO) -> None:
        self.root, self.release, self.log = root, release, log
        self.folder = WORK / "machines" / name
        shutil.rmtree(self.folder, ignore_errors=True)
        # This folder is mounted at /job inside the machine.
        self.shared = self.folder / "job"
        self.workspace = self.shared / "workspace"
        self.workspace.mkdir(parents=True)
        # The stand-in tools list the work that they skip in this file.
        (self.shared / "skipped").touch()
        self.path = ["/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"]
        self.mounts: list[str | Path] = [
            *("--write", self.shared, "/job"),
            *("--write", WORK / "cache", "/cache"),
            *("--write", PUBLISHED, "/published"),
            *("--read", WORK / "tools", "/tools"),
            *("--read", HERE.parent, "/rehearsal"),
        ]
        self.env = {
            **{key: value for key, value in os.environ.items() if NETWORK_SETTINGS.fullmatch(key)},
            **dict.fromkeys(CA_SETTINGS, "/etc/ssl/certs/ca-certificates.crt"),
            "HOME": "/root",
            "npm_config_cache": "/cache/npm",
            "PIP_CACHE_DIR": "/cache/pip",
            "CONDA_PKGS_DIRS": "/cache/conda",
        }
        self.network: list[str] = []
        if root == "runner":
            self.add_tool("node-26", NODE_PROGRAMS)
            self.add_tool("helm", ["helm"])
        if root != "bookworm":
            self.add_rust()

    def add_tool(self, name: str, programs: list[str]) -> None:
        """Puts only these programs on the PATH, because conda's folder has those of the dependencies too."""
        if not (WORK / "tools" / name).exists():
            raise UnsupportedError(f"tests/packages/rehearse does not install {name}")
        (self.shared / name).mkdir(exist_ok=True)
        for program in programs:
            (self.shared / name / program).unlink(missing_ok=True)
            (self.shared / name / program).symlink_to(f"/tools/{name}/bin/{program}")
        self.path.insert(0, f"/job/{name}")

    def add_rust(self) -> None:
        """This machine's compiler, with only what rustup's minimal profile has."""
        sysroot = Path(output("rustc", "--print", "sysroot"))
        toolchain, cargo = self.shared / "rustup/toolchains" / sysroot.name, self.shared / "cargo/bin"
        (toolchain / "bin").mkdir(parents=True)
        (toolchain / "lib").symlink_to("/rust/lib")
        for program in ["cargo", "rustc", "rustdoc"]:
            (toolchain / "bin" / program).symlink_to(f"/rust/bin/{program}")
        (self.shared / "rustup/settings.toml").write_text(f'default_toolchain = "{sysroot.name}"\nversion = "12"\n')
        cargo.mkdir(parents=True)
        shutil.copy(output("which", "rustup"), cargo)
        for proxy in RUST_PROXIES:
            (cargo / proxy).symlink_to("rustup")
        self.mounts += ["--read", sysroot, "/rust"]
        self.env |= {"RUSTUP_HOME": "/job/rustup", "CARGO_HOME": "/cache/cargo", "RUSTUP_AUTO_INSTALL": "0"}
        self.env["LLVM_PROFDATA"] = "/tools/llvm/bin/llvm-profdata"
        self.path[:0] = ["/rehearsal/release/stand-ins/bin", "/job/cargo/bin"]
        if self.release.programs:
            self.mounts += ["--read", self.release.programs, "/programs"]

    def join_loopback(self) -> None:
        """From now on it reaches the stand-ins, and nothing else."""
        self.network = ["nsenter", f"--net={self.release.loopback}"]
        self.mounts += ["--read", PUBLISHED / "hosts", "/etc/hosts"]
        self.env = {key: value for key, value in self.env.items() if not NETWORK_SETTINGS.fullmatch(key)}
        self.env |= dict.fromkeys(CA_SETTINGS, "/published/tls.crt")
        self.env |= {"npm_config_registry": "http://127.0.0.1:4873/", "npm_config_cache": "/job/npm"}

    def command(self, words: list[str], env: Mapping[str, str]) -> list[str | Path]:
        variables = {**self.env, "PATH": ":".join(self.path), **env}
        return [
            *self.network,
            *(HERE.parent / "in-root", ROOT / "target/debian" / self.root, self.folder, *self.mounts),
            *("env", "--ignore-environment", "--chdir=/job/workspace"),
            *(f"{key}={value}" for key, value in variables.items()),
            *words,
        ]

    def run(self, words: list[str], env: Mapping[str, str]) -> None:
        subprocess.run(self.command(words, env), stdin=subprocess.DEVNULL, stdout=self.log, stderr=self.log, check=True)

    def remove(self) -> None:
        shutil.rmtree(self.folder)
