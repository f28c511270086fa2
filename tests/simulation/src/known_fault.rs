//! Faults that a cluster of this kind can have, put back one at a time to see that the simulation finds them.

use std::{fmt, str::FromStr};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KnownFault {
    /// A message is acked as soon as it has a place, and committed then.
    AckBeforeCommit,
    /// The commit of one reader's inbox rows acknowledges all deliveries, also those whose rows are still in memory.
    AckBeforeRows,
    /// A device encrypts a message anew whenever it sends it.
    CiphertextNotKept,
    /// The cursor of fan-out passes what was sent, and not only what was taken.
    CursorBeforeDelivery,
    /// A mailbox drops pushes, and does not tell.
    DroppedInSilence,
    /// The target's fence is written ahead of the flip, with the epoch that a flip would have, and the owner goes by the
    /// fence: where an abort comes instead, that epoch means two stores.
    EpochReused,
    /// Who takes a slot over, or seals it, does not wait for the batch in flight, which has passed the fence.
    FenceByJoin,
    /// Who takes a slot over, or seals it, does not apply the old owner's journal of marks.
    JournalLeftBehind,
    /// A move copies events, and leaves behind the keys under which they were sent.
    KeysLeftBehind,
    /// Partitions are dropped without a look at whose they are by now.
    LateDriverDrops,
    /// A device keeps the cursor of its delta sync before the rows that it stands for.
    RevBeforeRows,
    /// A refused batch leaves its places taken in memory: the next messages get later ones.
    StaleSeq,
    /// An owner whose slot is sealed for long goes on writing, by its own clock.
    UnsealByTimeout,
}

impl KnownFault {
    pub const ALL: [Self; 13] = [
        Self::AckBeforeCommit,
        Self::AckBeforeRows,
        Self::CiphertextNotKept,
        Self::CursorBeforeDelivery,
        Self::DroppedInSilence,
        Self::EpochReused,
        Self::FenceByJoin,
        Self::JournalLeftBehind,
        Self::KeysLeftBehind,
        Self::LateDriverDrops,
        Self::RevBeforeRows,
        Self::StaleSeq,
        Self::UnsealByTimeout,
    ];

    /// Found only where there are devices.
    pub const fn is_of_devices(self) -> bool {
        matches!(self, Self::CiphertextNotKept | Self::DroppedInSilence | Self::RevBeforeRows)
    }

    pub const fn name(self) -> &'static str {
        match self {
            Self::AckBeforeCommit => "ack-before-commit",
            Self::AckBeforeRows => "ack-before-rows",
            Self::CiphertextNotKept => "ciphertext-not-kept",
            Self::CursorBeforeDelivery => "cursor-before-delivery",
            Self::DroppedInSilence => "dropped-in-silence",
            Self::EpochReused => "epoch-reused",
            Self::FenceByJoin => "fence-by-join",
            Self::JournalLeftBehind => "journal-left-behind",
            Self::KeysLeftBehind => "keys-left-behind",
            Self::LateDriverDrops => "late-driver-drops",
            Self::RevBeforeRows => "rev-before-rows",
            Self::StaleSeq => "stale-seq",
            Self::UnsealByTimeout => "unseal-by-timeout",
        }
    }
}

impl fmt::Display for KnownFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for KnownFault {
    type Err = String;

    fn from_str(name: &str) -> Result<Self, String> {
        let names = || Self::ALL.map(Self::name).join(", ");
        Self::ALL.into_iter().find(|fault| fault.name() == name).ok_or_else(|| format!("expected one of {}", names()))
    }
}
