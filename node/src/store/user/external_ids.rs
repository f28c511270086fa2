//! Reads the app's own string ids of users. `lane::external_ids` writes them.

use crate::store::{
    Store, StoreError,
    connections::meter::Query,
    connections::of_users::{ServedUser, USER_COLUMNS, of_users},
};

/// Uses the primary key.
const TEXTS: &str = of_users!("(SELECT t.text FROM user_text t WHERE t.slot = $1 AND t.user_id = $5)");

impl Store {
    /// The external ids of the users who have one.
    pub async fn external_ids(&self, users: &[ServedUser]) -> Result<Vec<String>, StoreError> {
        let mut texts = Vec::with_capacity(users.len());
        for (_, row) in self.rows_of_users((Query::UserTexts, TEXTS), users, None).await? {
            texts.extend(row.try_get::<_, Option<String>>(USER_COLUMNS)?);
        }
        Ok(texts)
    }
}
