//! One app that performs the actions on its standard input, for the comparison with the TypeScript client.
//!
//! It reads and answers lines as `client/typescript/tests/cluster/day.mjs` does.

use std::{cell::RefCell, net::SocketAddr, rc::Rc, time::Duration};

use anyhow::{bail, ensure};
use serde_json::json;
use tertulia_bench::connection::{Receive, Session};
use tertulia_wire::client::Format;
use tokio::{
    sync::mpsc,
    task::{spawn_blocking, spawn_local},
    time::{Instant, sleep},
};

use crate::{
    app::{App, ClientKind},
    phone::{Action, Phone},
    tally::Tally,
};

/// An action has ended once nothing was sent or unanswered for this long.
const QUIET: Duration = Duration::from_secs(1);

pub async fn replay(router: SocketAddr, token: String) -> anyhow::Result<()> {
    let session = Session::open_as(router, Format::Json, &token, Receive::Usual).await?;
    let (app, tally) = (App::new(session.user), Rc::new(RefCell::new(Tally::recording())));
    session.close().await?;
    let (actions, queue) = mpsc::unbounded_channel();
    spawn_local(Phone::new(app, ClientKind::Current, router, token, tally.clone()).run(queue));
    while let Some(line) = spawn_blocking(|| std::io::stdin().lines().next()).await? {
        let line = line?;
        let action = match line.split_whitespace().collect::<Vec<_>>()[..] {
            ["first-start"] => Some(Action::FirstStart),
            ["foreground"] => Some(Action::Foreground),
            ["background"] => Some(Action::Background),
            ["open", peer] => Some(Action::Open(Some(peer.parse()?))),
            ["send", peer] => Some(Action::Send { to: peer.parse()?, text: "hello".to_owned() }),
            ["react"] => Some(Action::React),
            ["wait"] => None,
            ref other => bail!("unknown action: {other:?}"),
        };
        ensure!(action.is_none_or(|action| actions.send((action, Instant::now())).is_ok()), "the app has ended");
        let mut before = None;
        while before != Some(tally.borrow().activity()) || tally.borrow().current != usize::from(line != "background") {
            before = Some(tally.borrow().activity());
            sleep(QUIET).await;
        }
        println!("{}", json!({ "sent": tally.borrow_mut().take_recorded() }));
    }
    Ok(())
}
