//! The user that PostgreSQL runs as. It refuses to run as root, which a container often is.

use std::{fs, os::unix::fs::chown, path::Path};

use anyhow::Context as _;
use tokio::process::Command;

/// Another user's ids, or `None` for this process's own.
pub struct PostgresAccount(Option<(u32, u32)>);

impl PostgresAccount {
    pub fn choose() -> anyhow::Result<Self> {
        if !rustix::process::geteuid().is_root() {
            return Ok(Self(None));
        }
        let users = fs::read_to_string("/etc/passwd").unwrap_or_default();
        let ids_of = |name: &str| {
            let mut fields = users.lines().find(|line| line.split(':').next() == Some(name))?.split(':').skip(2);
            Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
        };
        let ids = ids_of("postgres").or_else(|| ids_of("nobody"));
        Ok(Self(Some(
            ids.context("PostgreSQL does not run as root: run this as an ordinary user, or give --postgres")?,
        )))
    }

    pub fn command(&self, program: &Path) -> Command {
        let mut command = Command::new(program);
        if let Some((user, group)) = self.0 {
            command.uid(user).gid(group);
        }
        command
    }

    pub fn give(&self, path: &Path) -> anyhow::Result<()> {
        let Some((user, group)) = self.0 else { return Ok(()) };
        chown(path, Some(user), Some(group)).with_context(|| format!("cannot change the owner of {}", path.display()))
    }

    /// Adds the likely cause to a failure.
    pub fn explain(&self, error: anyhow::Error) -> anyhow::Error {
        match self.0 {
            Some((user, _)) if format!("{error:#}").contains("Permission denied") => error.context(format!(
                "under root, PostgreSQL runs as user {user}, who must be able to reach its programs and the folder of --data"
            )),
            _ => error,
        }
    }
}
