//! Who may make a call.

use std::ops::BitOr;

/// A set of kinds of peers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Callers(u8);

pub(super) const ROUTERS: Callers = Callers(1);
pub(super) const NODES: Callers = Callers(2);
pub(super) const WORKERS: Callers = Callers(4);
pub(super) const OPERATORS: Callers = Callers(8);
pub(super) const EVERYBODY: Callers = Callers(ROUTERS.0 | NODES.0 | WORKERS.0 | OPERATORS.0);

impl Callers {
    pub const fn include_routers(self) -> bool {
        self.0 & ROUTERS.0 != 0
    }

    pub const fn include_nodes(self) -> bool {
        self.0 & NODES.0 != 0
    }

    pub const fn include_workers(self) -> bool {
        self.0 & WORKERS.0 != 0
    }

    pub const fn include_operators(self) -> bool {
        self.0 & OPERATORS.0 != 0
    }
}

impl BitOr for Callers {
    type Output = Self;

    fn bitor(self, other: Self) -> Self {
        Self(self.0 | other.0)
    }
}
