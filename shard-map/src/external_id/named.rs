//! The texts that one request has named. Its reply repeats them, whether or not such users exist, and nothing else does.

use std::{cell::RefCell, collections::BTreeMap, sync::Arc};

use crate::UserId;

thread_local! {
    /// `Some` inside [`NamedTexts::scope`].
    static CURRENT: RefCell<Option<NamedTexts>> = const { RefCell::new(None) };
}

/// The texts of user ids that a request has named and no store has confirmed. Most requests have none.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NamedTexts(Option<Arc<BTreeMap<UserId, Arc<str>>>>);

impl NamedTexts {
    /// The texts that this process knows of these users, confirmed or not.
    pub fn of(users: impl IntoIterator<Item = UserId>) -> Self {
        users.into_iter().filter_map(|user| Some((user, user.known_text()?))).collect()
    }

    pub const fn is_empty(&self) -> bool {
        self.0.is_none()
    }

    /// Only the texts of these users.
    #[must_use]
    pub fn among(&self, users: impl IntoIterator<Item = UserId>) -> Self {
        users.into_iter().filter_map(|user| Some((user, self.get(user)?))).collect()
    }

    /// Runs `work`, and adds the texts that it reads. What it writes has only these texts and confirmed ones.
    pub fn scope<T>(&mut self, work: impl FnOnce() -> T) -> T {
        /// Ends the scope also if `work` panics.
        struct Guard<'a> {
            texts: &'a mut NamedTexts,
            outer: Option<NamedTexts>,
        }
        impl Drop for Guard<'_> {
            fn drop(&mut self) {
                *self.texts = CURRENT.replace(self.outer.take()).unwrap_or_default();
            }
        }
        let outer = CURRENT.replace(Some(std::mem::take(self)));
        let _guard = Guard { texts: self, outer };
        work()
    }

    fn get(&self, user: UserId) -> Option<Arc<str>> {
        self.0.as_ref()?.get(&user).cloned()
    }

    fn insert(&mut self, user: UserId, text: Arc<str>) {
        Arc::make_mut(self.0.get_or_insert_default()).insert(user, text);
    }
}

impl FromIterator<(UserId, Arc<str>)> for NamedTexts {
    fn from_iter<I: IntoIterator<Item = (UserId, Arc<str>)>>(texts: I) -> Self {
        let mut named = Self::default();
        texts.into_iter().for_each(|(user, text)| named.insert(user, text));
        named
    }
}

pub(super) fn is_in_scope() -> bool {
    CURRENT.with_borrow(Option::is_some)
}

pub(super) fn note(user: UserId, text: Arc<str>) {
    CURRENT.with_borrow_mut(|current| {
        if let Some(current) = current {
            current.insert(user, text);
        }
    });
}

pub(super) fn recall(user: UserId) -> Option<Arc<str>> {
    CURRENT.with_borrow(|current| current.as_ref()?.get(user))
}
