//! Limits rooms' visitors, in all and by address, so that users always find a place.

use std::sync::Arc;

use parking_lot::Mutex;

use super::origins::Origins;
use crate::{metrics::VISITORS, origin::Origin};

pub struct Visitors(Arc<Mutex<Places>>);

struct Places {
    free: usize,
    origins: Origins,
}

/// Counts a visitor until it is dropped.
pub struct VisitorPermit {
    places: Arc<Mutex<Places>>,
    origin: Option<Origin>,
}

impl Visitors {
    pub fn new(total: usize, per_address: usize) -> Self {
        Self(Arc::new(Mutex::new(Places { free: total, origins: Origins::new(per_address) })))
    }

    pub fn admit(&self, origin: Option<Origin>) -> Option<VisitorPermit> {
        let mut places = self.0.lock();
        (places.free > 0 && origin.is_none_or(|it| places.origins.enter(it))).then(|| {
            places.free -= 1;
            metrics::gauge!(VISITORS).increment(1.0);
            VisitorPermit { places: self.0.clone(), origin }
        })
    }
}

impl Drop for VisitorPermit {
    fn drop(&mut self) {
        let mut places = self.places.lock();
        places.free += 1;
        self.origin.into_iter().for_each(|it| places.origins.leave(it));
        metrics::gauge!(VISITORS).decrement(1.0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn visitors_are_limited_in_all_and_by_address_until_one_leaves() {
        let (visitors, from) = (Visitors::new(2, 1), |network| Some(Origin::V6(network)));
        let permits = [1, 1, 2, 3].map(|network| visitors.admit(from(network)));
        assert_eq!(permits.each_ref().map(Option::is_some), [true, false, true, false]);
        drop(permits);
        assert!(visitors.admit(from(1)).is_some());
    }
}
