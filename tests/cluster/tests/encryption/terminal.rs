//! Encryption in the terminal chat and in its scripts: what its users see of it, and that the store sees nothing.

use std::{
    fs::{self, File},
    process::Command,
    time::Duration,
};

use crate::fixtures::tables::tables_with;
use serde_json::Value;
use tertulia_test_support::{
    Cluster, eventually, eventually_within,
    terminal::{Terminal, json, run, script, script_of_device},
};

const SIZE: (u16, u16) = (100, 32);
/// For a key that is missing: it is asked for after two seconds, and after twenty more.
const LONG: Duration = Duration::from_secs(60);

/// Its groups of five digits.
fn number_on(screen: &str) -> Vec<&str> {
    let is_group = |word: &&str| word.len() == 5 && word.chars().all(|letter| letter.is_ascii_digit());
    screen.split_whitespace().filter(is_group).collect()
}

fn recovery_key_on(screen: &str) -> String {
    let is_row = |word: &&str| word.split('-').count() == 7 && word.split('-').all(|group| group.len() == 4);
    screen.split_whitespace().filter(is_row).collect::<Vec<_>>().join("-")
}

fn signal(terminals: &[&Terminal], name: &str) {
    for terminal in terminals {
        let kill = format!("kill -{name} {}", terminal.pid());
        assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_terminals_encrypt_compare_numbers_and_a_third_device_reads_from_the_backup() {
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let ana = Terminal::start(&cluster, "ana", 1, SIZE);
    let bruno = Terminal::start(&cluster, "bruno", 2, SIZE);
    for terminal in [&ana, &bruno] {
        terminal.shows("● online").await;
    }
    ana.says("/dm bruno");
    ana.shows("no messages yet").await;
    // A control: the same searches must find an unencrypted message, or they would prove nothing.
    ana.says("canary-in-the-open");
    bruno.shows("canary-in-the-open").await;
    ana.says("/encrypt on");
    ana.shows("write an encrypted message").await;
    ana.comes_to("mark it", |screen| screen.contains("canary-in-the-open not encrypted")).await;
    ana.says("canary-in-the-dark, one");
    bruno.shows("canary-in-the-dark, one").await;
    bruno.key("Enter");
    bruno.shows("── * encrypted ──").await;
    bruno.says("canary-in-the-dark, two");
    let is_marked = |screen: &str| {
        let rows: Vec<&str> = screen.lines().filter(|row| row.contains("  canary-in-the-dark, ")).collect();
        rows.len() == 2 && rows.iter().all(|row| row.contains(" *"))
    };
    for terminal in [&ana, &bruno] {
        terminal.comes_to("show both as encrypted", is_marked).await;
    }

    ana.says("/verify");
    ana.shows("safety number with bruno").await;
    bruno.says("/verify");
    bruno.shows("safety number with ana").await;
    let (of_ana, of_bruno) = (ana.screen(), bruno.screen());
    assert_eq!(number_on(&of_ana).len(), 12, "{of_ana}");
    assert_eq!(number_on(&of_ana), number_on(&of_bruno), "{of_ana}{of_bruno}");
    for terminal in [&ana, &bruno] {
        terminal.types("v");
        terminal.shows("Verified: you have compared it").await;
        terminal.key("Escape");
        terminal.shows("encrypted, verified").await;
    }

    ana.says("/backup");
    ana.shows("Only a recovery key opens the backup").await;
    ana.types("y");
    ana.shows("Your recovery key").await;
    let recovery_key = recovery_key_on(&ana.screen());
    assert_eq!(recovery_key.split('-').count(), 14, "{}", ana.screen());
    ana.key("Escape");
    ana.shows_no("Your recovery key").await;
    ana.says("canary-in-the-dark, three");
    bruno.shows("canary-in-the-dark, three").await;

    let sql = cluster.sql(1).await;
    eventually("the backup to have the keys of both", async || {
        let keys = sql.query("SELECT 1 FROM key_backup WHERE entry_id <> ''", &[]).await.unwrap();
        (keys.len() >= 2).then_some(())
    })
    .await;

    // A new device of Ana's. The others are stopped, or they would answer its requests for keys before it restores them.
    signal(&[&ana, &bruno], "STOP");
    let tablet = Terminal::of_device(&cluster, "ana", "tablet", &cluster.ws_url(2), SIZE);
    tablet.shows("bruno").await;
    tablet.key("Enter");
    tablet.shows("encrypted: its key was requested and has not arrived").await;
    tablet.says(&format!("/restore {}", recovery_key.to_lowercase()));
    tablet.shows("restored ").await;
    tablet
        .comes_to("read the past", |screen| {
            ["one", "two", "three"].iter().all(|word| screen.contains(&format!("canary-in-the-dark, {word}")))
        })
        .await;
    signal(&[&ana, &bruno], "CONT");
    tablet.says("canary-in-the-dark, four");

    // To Bruno she is not verified any more, until he says so.
    bruno.shows("canary-in-the-dark, four").await;
    bruno.shows("! the safety number has changed: /verify").await;
    bruno.says("/verify");
    bruno.shows("! It has changed since you compared it").await;
    bruno.types("w");
    bruno.shows("Not verified").await;
    bruno.key("Escape");
    bruno.shows_no("has changed").await;

    assert!(!tables_with(&cluster, 1, "canary-in-the-open").await.is_empty());
    assert_eq!(tables_with(&cluster, 1, "canary-in-the-dark").await, Vec::<String>::new());
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cli_commands_encrypt_verify_safety_numbers_and_restore_a_backup() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    // The recipient has no keys yet, so the message waits in the outbox.
    let keep = ["send", "--encrypt", "--timeout", "10", "--to", "bruno", "canary-in-the-dark, one"];
    let kept = run(script(&cluster, "ana", &keep)).await;
    let complaint = String::from_utf8_lossy(&kept.stderr).into_owned();
    assert!(kept.status.code() == Some(3) && complaint.contains("no device with encryption keys yet"), "{complaint}");
    let shown = json(script(&cluster, "bruno", &["keys", "show", "ana", "--json"])).await;
    let number = shown[0]["safety_number"].as_str().expect("ana has keys").to_owned();
    assert_eq!(number.split(' ').count(), 12);
    assert_eq!(shown[0]["verification"], "unverified");
    assert_eq!(shown[0]["devices"][0]["state"], "known");

    // The next send also sends the waiting message.
    let sent = run(script(&cluster, "ana", &["send", "--encrypt", "--to", "bruno", "canary-in-the-dark, two"])).await;
    assert_eq!(sent.status.code(), Some(0), "{}", String::from_utf8_lossy(&sent.stderr));
    let messages = |lines: Vec<Value>| Vec::from_iter(lines.into_iter().filter(|line| line["kind"] == "message"));
    let tail = ["tail", "--json", "--conversation", "ana"];
    eventually("bruno to read it", async || {
        let tailed = messages(json(script(&cluster, "bruno", &tail)).await);
        let is_read = |line: &Value| line["decrypt_state"] == "decrypted";
        (tailed.len() == 2 && tailed.iter().all(is_read)).then_some(())
    })
    .await;

    let shown = json(script(&cluster, "ana", &["keys", "show", "bruno", "--json"])).await;
    assert_eq!(shown[0]["safety_number"], number.as_str());
    let wrong = number.replace(['1', '2', '3'], "4");
    assert_eq!(run(script(&cluster, "ana", &["keys", "verify", "bruno", &wrong])).await.status.code(), Some(1));
    assert!(run(script(&cluster, "ana", &["keys", "verify", "bruno", &number])).await.status.success());
    let shown = json(script(&cluster, "ana", &["keys", "show", "bruno", "--json"])).await;
    assert_eq!(shown[0]["verification"], "verified");
    assert!(run(script(&cluster, "ana", &["keys", "unverify", "bruno"])).await.status.success());

    let backup = json(script(&cluster, "ana", &["keys", "backup", "--json"])).await;
    let recovery_key = backup[0]["recovery_key"].as_str().expect("it is given").to_owned();
    let again = run(script(&cluster, "ana", &["keys", "backup"])).await;
    let complaint = String::from_utf8_lossy(&again.stderr).into_owned();
    assert!(again.status.code() == Some(1) && complaint.contains("a backup already"), "{complaint}");
    let restore = ["keys", "restore", "--json", &recovery_key];
    let restored = json(script_of_device(&cluster, "ana", "tablet", &restore)).await;
    assert_eq!(restored[0]["keys"], 1);
    let tail = ["tail", "--json", "--conversation", "bruno"];
    eventually("the tablet to read the past", async || {
        let tailed = messages(json(script_of_device(&cluster, "ana", "tablet", &tail)).await);
        (tailed.len() == 2 && tailed[0]["content"] == "canary-in-the-dark, one").then_some(())
    })
    .await;

    // A device whose key was lost on the way gets it from her later: then it prints the message again.
    json(script_of_device(&cluster, "bruno", "laptop", &["keys", "show", "ana", "--json"])).await;
    let sent = run(script(&cluster, "ana", &["send", "--to", "bruno", "canary-in-the-dark, three"])).await;
    assert!(sent.status.success(), "{}", String::from_utf8_lossy(&sent.stderr));
    cluster.sql(1).await.batch_execute("DELETE FROM key_message").await.unwrap();
    let printed = cluster.folder().join("followed");
    let mut follow = script_of_device(&cluster, "bruno", "laptop", &["tail", "--json", "--follow"]);
    let mut following = follow.stdout(File::create(&printed).unwrap()).spawn().unwrap();
    let is_printed = |what: &str| {
        let printed = fs::read_to_string(&printed).unwrap();
        printed.lines().any(|line| line.contains(r#""seq":4,"#) && line.contains(what)).then_some(())
    };
    let key_missing = r#""decrypt_state":"key_missing""#;
    eventually_within("the message without its text", LONG, async || is_printed(key_missing)).await;
    eventually_within("the message with its text", LONG, async || {
        run(script(&cluster, "ana", &["sync"])).await;
        is_printed("canary-in-the-dark, three")
    })
    .await;
    following.kill().unwrap();
    following.wait().unwrap();
    assert_eq!(tables_with(&cluster, 1, "canary-in-the-dark").await, Vec::<String>::new());
    cluster.assert_no_errors();
}
