//! Finds the PostgreSQL and the Redis or Valkey of this machine, and the command that installs a missing one.

use std::{env, fs, os::unix::process::CommandExt as _, path::PathBuf, process::Command};

use tertulia_ctl::locate::path_in;

use super::service::ServiceKind;

pub const POSTGRES_MIN: u32 = 15;

/// Folders that installers use and that are often not on `PATH`: Debian, Red Hat, Homebrew, Postgres.app, MacPorts and conda.
const FOLDERS: &[&str] = &[
    "/usr/lib/postgresql/*/bin",
    "/usr/pgsql-*/bin",
    "/opt/homebrew/opt/*/bin",
    "/usr/local/opt/*/bin",
    "/home/linuxbrew/.linuxbrew/opt/*/bin",
    "/Applications/Postgres.app/Contents/Versions/*/bin",
    "~/Applications/Postgres.app/Contents/Versions/*/bin",
    "/opt/local/lib/postgresql*/bin",
    "/opt/conda/bin",
    "~/*conda*/bin",
    "~/*conda*/envs/*/bin",
    "~/*mamba*/envs/*/bin",
    "~/miniforge*/bin",
    "~/miniforge*/envs/*/bin",
    "~/.local/share/mamba/envs/*/bin",
];

/// A folder with `initdb` and `postgres`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Postgres {
    pub folder: PathBuf,
    pub major: u32,
}

/// Finds all working installations: those on `PATH` in its order, then the others, newest first.
pub fn postgres() -> Vec<Postgres> {
    let of = |folder: PathBuf| {
        // Homebrew and conda link their programs; client packages have initdb without the server.
        let folder = folder.join("initdb").canonicalize().ok()?.parent()?.to_owned();
        // Use a separate process group, or Ctrl-C would kill the check and make PostgreSQL look missing.
        let output = Command::new(folder.join("postgres")).arg("--version").process_group(0).output().ok()?;
        Some(Postgres { major: major_version(&String::from_utf8_lossy(&output.stdout))?, folder })
    };
    let mut others: Vec<_> = usual_folders().filter_map(of).collect();
    others.sort_by_key(|it| std::cmp::Reverse(it.major));
    on_path().filter_map(of).chain(others).collect()
}

pub fn redis() -> Option<PathBuf> {
    let programs = |folder: PathBuf| ["redis-server", "valkey-server"].map(|name| folder.join(name));
    on_path().chain(usual_folders()).flat_map(programs).find(|program| program.is_file())
}

fn on_path() -> impl Iterator<Item = PathBuf> {
    let path: Vec<_> = env::split_paths(&env::var_os("PATH").unwrap_or_default()).collect();
    let conda = path_in("CONDA_PREFIX").map(|prefix| prefix.join("bin"));
    path.into_iter().chain(conda).filter_map(|folder| std::path::absolute(folder).ok())
}

fn usual_folders() -> impl Iterator<Item = PathBuf> {
    let home = glob::Pattern::escape(&env::var("HOME").unwrap_or_default());
    FOLDERS.iter().filter_map(move |pattern| glob::glob(&pattern.replace('~', &home)).ok()).flatten().flatten()
}

/// Parses the major version from `postgres (PostgreSQL) 17.2 (Homebrew)` or `18beta1`.
fn major_version(text: &str) -> Option<u32> {
    text.split(|it: char| !it.is_ascii_digit()).find(|digits| !digits.is_empty())?.parse().ok()
}

/// The command that installs the service on this system.
pub fn install_command(kind: ServiceKind) -> String {
    let has_conda = path_in("CONDA_PREFIX").is_some();
    let release = fs::read_to_string("/etc/os-release").unwrap_or_default();
    command_for(kind, if has_conda { "" } else { env::consts::OS }, &release)
}

fn command_for(kind: ServiceKind, os: &str, os_release: &str) -> String {
    let ids = os_release.lines().filter_map(|line| line.strip_prefix("ID=").or_else(|| line.strip_prefix("ID_LIKE=")));
    let ids: Vec<&str> = ids.flat_map(|ids| ids.trim_matches('"').split(' ')).collect();
    let is = |id| os == "linux" && ids.contains(&id);
    let (installer, postgres, redis) = match os {
        "macos" => ("brew install", "postgresql@17", "valkey"),
        _ if is("debian") => ("sudo apt install", "postgresql", "redis-server"),
        _ if is("fedora") => ("sudo dnf install", "postgresql-server", "valkey"),
        _ if is("arch") => ("sudo pacman -S", "postgresql", "valkey"),
        _ if is("suse") => ("sudo zypper install", "postgresql-server", "valkey"),
        _ => (CONDA, "postgresql", "valkey-server"),
    };
    format!("{installer} {}", if kind == ServiceKind::Postgres { postgres } else { redis })
}

/// Needs no root, and has every current version on every system.
pub const CONDA: &str = "conda install -c conda-forge";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_major_version_is_read_from_any_build() {
        for (text, major) in [
            ("postgres (PostgreSQL) 15.18 (Debian 15.18-0+deb12u1)", Some(15)),
            ("postgres (PostgreSQL) 17.2 (Homebrew)", Some(17)),
            ("postgres (PostgreSQL) 19beta1", Some(19)),
            ("", None),
        ] {
            assert_eq!(major_version(text), major, "{text}");
        }
    }

    #[test]
    fn each_system_gets_its_own_install_command() {
        for (os, release, command) in [
            ("macos", "", "brew install postgresql@17"),
            ("linux", "ID=debian\n", "sudo apt install postgresql"),
            ("linux", "ID=linuxmint\nID_LIKE=\"ubuntu debian\"\n", "sudo apt install postgresql"),
            ("linux", "ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\n", "sudo dnf install postgresql-server"),
            ("linux", "ID=nixos\n", "conda install -c conda-forge postgresql"),
        ] {
            assert_eq!(command_for(ServiceKind::Postgres, os, release), command);
        }
    }
}
