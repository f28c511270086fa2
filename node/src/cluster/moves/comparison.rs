//! Checks that the target matches the source. It compares everything once, then repeatedly compares what differed or
//! changed. The last round runs while writes are stopped, and must find no difference.

use tertulia_shard_map::Slot;

use crate::store::{Differing, Filling, MoveEnd, Position, StoreError};

pub struct Comparison {
    positions: Vec<Position>,
    differing: Differing,
}

/// A verified copy. Its connections are kept, so that no time is spent on connecting while the slots are sealed.
pub struct Compared {
    /// The copy attempt that was compared. The result is invalid for any other.
    pub filling: Filling,
    pub source: MoveEnd,
    pub target: MoveEnd,
    pub comparison: Comparison,
}

impl Comparison {
    pub async fn full(
        source: &MoveEnd,
        target: &MoveEnd,
        slots: impl Iterator<Item = Slot>,
        mut compared: impl FnMut(usize),
    ) -> Result<Self, StoreError> {
        let (mut positions, mut differing) = (Vec::new(), Differing::new());
        for (done, slot) in slots.enumerate() {
            positions.extend(source.positions(&[slot]).await?);
            differing.extend(source.compare_all(target, slot).await?);
            compared(done + 1);
        }
        Ok(Self { positions, differing })
    }

    /// Compares the units that differed in the last round or have changed since. Returns their number.
    pub async fn again(&mut self, source: &MoveEnd, target: &MoveEnd, slots: &[Slot]) -> Result<usize, StoreError> {
        // Read the positions first, so that the next round covers all changes made during this one.
        let positions = source.positions(slots).await?;
        let mut units = source.changed_since(&self.positions).await?;
        units.extend(self.differing.drain());
        // Count all units as differing until they are compared, because this future can be cancelled.
        self.differing = units;
        let compared = self.differing.len();
        self.differing = source.compare_some(target, &self.differing).await?;
        self.positions = positions;
        Ok(compared)
    }

    pub fn is_same(&self) -> bool {
        self.differing.is_empty()
    }

    pub fn differing(&self) -> &Differing {
        &self.differing
    }
}
