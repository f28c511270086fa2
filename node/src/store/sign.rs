//! Probes a store: whether it is reachable and writable even while other connections are busy, and how many machines
//! have a commit.

use std::time::Duration;

use tokio::time::timeout;
use tokio_postgres::{Client, SimpleQueryMessage};

use super::{Store, StoreError};

const STANDBYS: &str = "SHOW synchronous_standby_names";

/// Keeps a connection for nothing else.
pub struct SignOfLife {
    store: Store,
    connection: Option<Client>,
}

impl SignOfLife {
    pub fn new(store: Store) -> Self {
        Self { store, connection: None }
    }

    /// On how many machines a commit is before it is answered. Fails where the store does not answer within that time.
    pub async fn ask(&mut self, within: Duration) -> Result<u32, StoreError> {
        let kept = self.connection.take();
        let asking = async {
            // It may have ended since, and the store be there all the same.
            if let Some(client) = kept
                && let Ok(copies) = copies(&client).await
            {
                return Ok((client, copies));
            }
            let client = self.store.connect("watch").await?;
            let copies = copies(&client).await?;
            Ok((client, copies))
        };
        let (client, copies) = timeout(within, asking).await.unwrap_or(Err(StoreError::Unavailable(None)))?;
        self.connection = Some(client);
        Ok(copies)
    }
}

async fn copies(client: &Client) -> Result<u32, StoreError> {
    let messages = client.simple_query(STANDBYS).await?;
    let shown = messages.iter().find_map(|message| match message {
        SimpleQueryMessage::Row(row) => row.get(0),
        _ => None,
    });
    Ok(1 + awaited_standbys(shown.unwrap_or_default()))
}

/// How many standbys a commit waits for, by the setting's text: `FIRST 2 (a, b)`, `ANY 1 (a, b)`, `2 (a, b)`, or a list, of which it
/// is one.
fn awaited_standbys(names: &str) -> u32 {
    let names = names.trim();
    let Some((method, _)) = names.split_once('(') else { return u32::from(!names.is_empty()) };
    method.split_whitespace().last().and_then(|count| count.parse().ok()).unwrap_or(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_commit_waits_for_as_many_standbys_as_the_setting_says() {
        let cases = [
            ("", 0),
            ("*", 1),
            ("anna, \"Bert (2)\"", 1),
            ("FIRST 2 (a, b, c)", 2),
            ("any 3(a,b,c)", 3),
            ("2 (a, b)", 2),
            ("1 (\"*\")", 1),
        ];
        for (names, count) in cases {
            assert_eq!(awaited_standbys(names), count, "{names}");
        }
    }
}
