use std::{env, error::Error, time::Duration};

use serde_json::{Value, json};
use tertulia_client::{Client, Options, Stage, UserId};

/// The development sign-in. A real app asks its own back end.
fn sign_in(router: &str, name: &str) -> Result<(UserId, String), Box<dyn Error>> {
    let request = reqwest::blocking::Client::new().post(format!("{router}/v1/dev/login"));
    let request = request.header("Content-Type", "application/json").body(json!({ "name": name }).to_string());
    let login: Value = serde_json::from_reader(request.send()?.error_for_status()?)?;
    let user = login["user"]["user_id"].as_str().ok_or("no user id")?.parse()?;
    Ok((user, login["token"].as_str().ok_or("no token")?.to_owned()))
}

fn main() -> Result<(), Box<dyn Error>> {
    let router = env::args().nth(1).ok_or("usage: hello ROUTER_URL")?;
    let ((ana, _), (bruno, _)) = (sign_in(&router, "ana")?, sign_in(&router, "bruno")?);
    let options = Options::new("ana.db".into(), ana, vec![router.clone()]);
    let client = Client::open(options, move |_renew| sign_in(&router, "ana").ok().map(|(_, token)| token))?;
    let mut changes = client.changes();
    client.set_stage(Stage::Foreground);

    let chat = client.direct(bruno);
    client.show(chat);
    client.send(chat, "Hello from Rust!")?;

    let mut printed = None;
    loop {
        changes.next_within(Duration::from_secs(60))?;
        for message in client.messages(chat, None, 50)? {
            if let Some(text) = message.content.text.filter(|_| message.seq > printed) {
                println!("{}: {text}", if message.sender == ana { "ana" } else { "bruno" });
                printed = message.seq;
            }
        }
    }
}
