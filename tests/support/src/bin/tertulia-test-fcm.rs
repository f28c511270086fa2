//! The tests' stand-in for FCM as a program, for `scripts/bench day`.
//!
//! It prints its endpoint and its service account's file. Then it prints a line for each notification of a message: the
//! event's id, and when it arrived in Unix milliseconds. With a number as its argument, it answers after so many milliseconds.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use tertulia_test_support::{FakeFcm, fcm::Behaviour};

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let fcm = FakeFcm::start().await;
    if let Some(delay_ms) = std::env::args().nth(1) {
        fcm.behave(Behaviour::Slow(Duration::from_millis(delay_ms.parse().expect("the delay is a number"))));
    }
    println!("{}\n{}", fcm.endpoint(), fcm.service_account_file().display());
    loop {
        tokio::time::sleep(Duration::from_millis(200)).await;
        for sent in fcm.take_sent().into_iter().filter(|sent| !sent.body.is_empty()) {
            let at = (SystemTime::now() - sent.received_at.elapsed()).duration_since(UNIX_EPOCH).unwrap_or_default();
            println!("{} {}", sent.data.get("event_id").map_or("", String::as_str), at.as_millis());
        }
    }
}
