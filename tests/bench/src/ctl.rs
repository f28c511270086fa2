//! Runs the `tertuliactl` that lies beside this program.

use std::path::PathBuf;

use anyhow::ensure;
use tokio::process::Command;

#[derive(Debug, Clone)]
pub struct Ctl {
    program: PathBuf,
    config: PathBuf,
}

impl Ctl {
    pub fn new(config: PathBuf) -> anyhow::Result<Self> {
        let program = std::env::current_exe()?.with_file_name("tertuliactl");
        ensure!(program.is_file(), "{} is not built", program.display());
        ensure!(config.is_file(), "there is no configuration at {}", config.display());
        Ok(Self { program, config })
    }

    /// Returns the command's output, or an error with all that it printed.
    pub async fn run(&self, arguments: &[&str]) -> anyhow::Result<String> {
        let mut command = Command::new(&self.program);
        let output = command.arg("--config").arg(&self.config).args(arguments).kill_on_drop(true).output().await?;
        let (printed, errors) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        ensure!(output.status.success(), "tertuliactl {} failed:\n{printed}{errors}", arguments.join(" "));
        Ok(printed.into_owned())
    }
}
