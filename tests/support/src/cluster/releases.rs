//! Which release each process of a cluster is of, where it began with an earlier one.

use std::{collections::BTreeSet, path::PathBuf, process::Command};

use parking_lot::Mutex;

use super::Cluster;
use crate::{Member, Release, member::binary};

/// The release that the cluster began with.
#[derive(Debug)]
pub(super) struct Earlier {
    release: Release,
    /// The processes that are started with its programs.
    members: Mutex<BTreeSet<Member>>,
}

impl Earlier {
    /// All of these members are of that release at first.
    pub fn new(release: Release, members: impl IntoIterator<Item = Member>) -> Self {
        Self { release, members: Mutex::new(members.into_iter().collect()) }
    }
}

impl Cluster {
    /// From its next start on the process is of today's release.
    pub fn upgrade(&self, member: Member) {
        self.earlier().members.lock().remove(&member);
    }

    /// From its next start on the process is of the release that the cluster began with.
    pub fn downgrade(&self, member: Member) {
        self.earlier().members.lock().insert(member);
    }

    /// Whether the process is started as one of an earlier release.
    pub fn is_earlier(&self, member: Member) -> bool {
        self.earlier.as_ref().is_some_and(|earlier| earlier.members.lock().contains(&member))
    }

    /// As [`binary`](Self::binary), of the release that the cluster began with.
    pub fn first_binary(&self, name: &str) -> Command {
        match &self.earlier {
            Some(earlier) => self.configured(&earlier.release.program(name)),
            None => self.binary(name),
        }
    }

    /// What the process is started with.
    pub(super) fn binary_of(&self, member: Member, name: &str) -> PathBuf {
        if self.is_earlier(member) { self.earlier().release.program(name) } else { binary(name) }
    }

    fn earlier(&self) -> &Earlier {
        self.earlier.as_ref().expect("the cluster began with an earlier release")
    }
}
