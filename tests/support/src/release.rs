//! The data and programs of earlier releases: see `tests/releases/README.md`.

use std::{
    fs,
    path::{Path, PathBuf},
    process::Command,
};

use crate::{bindings::run, target_folder};

/// An earlier release.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Release {
    pub version: &'static str,
}

impl Release {
    pub const V0_1_0: Self = Self { version: "0.1.0" };
    pub const V0_2_0: Self = Self { version: "0.2.0" };
    pub const V0_3_0: Self = Self { version: "0.3.0" };
    pub const V0_4_0: Self = Self { version: "0.4.0" };
    pub const V0_5_0: Self = Self { version: "0.5.0" };
    pub const V0_6_0: Self = Self { version: "0.6.0" };

    /// One of its files in the repository.
    pub fn file(self, name: &str) -> PathBuf {
        PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../releases").join(self.version).join(name)
    }

    /// Unpacks one of its archives into a folder, which is created if it is missing.
    pub fn unpack(self, name: &str, into: &Path) {
        fs::create_dir_all(into).expect("a folder can be made");
        run(Command::new("tar").arg("-xf").arg(self.file(name)).arg("-C").arg(into));
    }

    /// The text of a file in one of its archives.
    pub fn read_in(self, archive: &str, name: &str) -> String {
        let output = Command::new("tar").arg("-xOf").arg(self.file(archive)).arg(name).output().expect("tar starts");
        assert!(output.status.success(), "{archive} of {} has no {name}: {output:?}", self.version);
        String::from_utf8(output.stdout).expect("the file is text")
    }

    /// Unpacks one of its npm packages, as `package/` in the folder.
    pub fn unpack_npm(self, package: &str, into: &Path) {
        self.unpack(&format!("{package}-{}.tgz", self.version), into);
    }

    /// One of its programs. Panics if it is missing.
    pub fn program(self, name: &str) -> PathBuf {
        let path = target_folder().join("releases").join(self.version).join(name);
        assert!(path.is_file(), "{} is missing: run tests/releases/programs --build {}", path.display(), self.version);
        path
    }
}
