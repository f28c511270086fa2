//! Deliberate bugs, enabled one at a time to confirm that chaos runs find them: see tests/chaos/README.md. They are
//! compiled only with the feature `known-faults`, and an environment variable selects one.

/// Names the fault that is on.
#[cfg(feature = "known-faults")]
const VARIABLE: &str = "TERTULIA_KNOWN_FAULT";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum KnownFault {
    /// A message is acknowledged as soon as it has a seq, before it is committed.
    AckBeforeCommit,
    /// The fence reads the epochs without a lock, so a new owner does not wait for the batch in flight.
    FenceByJoin,
    /// The fan-out cursor advances past entries that are sent but not acknowledged.
    CursorBeforeDelivery,
    /// A rejected batch's seqs stay used in memory, which leaves a gap before the next messages.
    StaleSeq,
}

impl KnownFault {
    #[cfg(feature = "known-faults")]
    const fn name(self) -> &'static str {
        match self {
            Self::AckBeforeCommit => "ack-before-commit",
            Self::FenceByJoin => "fence-by-join",
            Self::CursorBeforeDelivery => "cursor-before-delivery",
            Self::StaleSeq => "stale-seq",
        }
    }

    #[cfg(feature = "known-faults")]
    pub fn is_on(self) -> bool {
        static ON: std::sync::OnceLock<String> = std::sync::OnceLock::new();
        ON.get_or_init(|| std::env::var(VARIABLE).unwrap_or_default()) == self.name()
    }

    #[cfg(not(feature = "known-faults"))]
    pub const fn is_on(self) -> bool {
        false
    }
}

/// The faulty `check_fence` that [`KnownFault::FenceByJoin`] installs.
pub const FENCE_BY_JOIN: &str = "CREATE OR REPLACE FUNCTION check_fence(
    p_node bigint, p_lane smallint, p_incarnation bigint, p_token bigint, p_slots integer[], p_epochs bigint[]
) RETURNS void LANGUAGE plpgsql AS $$
DECLARE
    stale text;
BEGIN
    SELECT string_agg(want.slot::text, ',') INTO stale
        FROM unnest(p_slots, p_epochs) AS want (slot, epoch)
        LEFT JOIN slot_fence f ON f.slot = want.slot AND f.epoch = want.epoch
            AND f.node = p_node AND f.incarnation = p_incarnation AND NOT f.sealed
        WHERE f.slot IS NULL;
    IF stale IS NOT NULL THEN
        RAISE EXCEPTION USING ERRCODE = 'TT003', MESSAGE = 'slots fenced', DETAIL = stale;
    END IF;
END $$";
