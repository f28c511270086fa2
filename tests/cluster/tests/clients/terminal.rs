//! The terminal chat as people use it: the real program on a terminal of tmux, and what scripts do with it.

use std::{
    io::{BufRead as _, BufReader},
    process::{Child, Command, Stdio},
};

use crate::{
    fixtures::{
        commands::{HOUR_MS, keep, now_ms, schedule},
        tls_proxy::Secured,
    },
    messaging::search::{finds, finds_people},
};
use serde_json::Value;
use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport, message_in},
    binary, eventually,
    terminal::{Terminal, data, json, run, script},
};

/// Whether the screen has cyan ticks, which mean "read". Terminals encode that colour in two ways.
fn has_read(coloured: &str) -> bool {
    coloured.match_indices("✓✓").any(|(at, _)| {
        let mut last = coloured[..at].rsplit("\u{1b}[").take(2);
        last.any(|sequence| sequence == "36m" || sequence == "38;5;6m")
    })
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn two_terminals_chat() {
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let ana = Terminal::start(&cluster, "ana", 1, (100, 24));
    let bruno = Terminal::start(&cluster, "bruno", 2, (100, 24));
    ana.shows("● online").await;
    bruno.shows("No conversations yet").await;

    ana.types("n");
    ana.shows("/dm").await;
    ana.says("bruno");
    ana.shows("no messages yet").await;
    ana.says("hola, bruno");
    ana.shows("✓✓").await;
    bruno.shows("hola, bruno").await;
    assert!(!has_read(&ana.coloured()), "it has arrived, and nobody has looked at it: {}", ana.screen());
    bruno.key("Enter");
    bruno.shows("─ new ─").await;
    eventually("the ticks to say that it was read", async || has_read(&ana.coloured()).then_some(())).await;

    // Typing is passed over by a server that is busy, so it goes on until it is seen.
    let looks = std::cell::Cell::new(0);
    eventually("ana to see that bruno writes", async || {
        if looks.replace(looks.get() + 1) % 100 == 0 {
            bruno.types("a");
        }
        ana.screen().contains("bruno is typing …").then_some(())
    })
    .await;
    bruno.key("C-u");
    ana.shows_no("bruno is typing …").await;

    bruno.says("¿qué tal?");
    ana.shows("¿qué tal?").await;
    bruno.shows("│   ¿qué tal?").await;
    bruno.key("Up");
    bruno.shows("e edit").await;
    bruno.types("e");
    bruno.says(" ¿y tú?");
    ana.shows("¿qué tal? ¿y tú? edited").await;
    ana.key("Up");
    ana.shows("r reply").await;
    ana.types("1");
    bruno.shows("👍").await;
    ana.types("r");
    ana.says("bien, gracias");
    bruno.shows("┃ you: ¿qué tal? ¿y tú?").await;
    bruno.shows("bien, gracias").await;

    // Search for a message, and jump to it.
    ana.key("C-f");
    ana.types("gracias");
    ana.shows("bruno · you").await;
    ana.key("Enter");
    ana.shows("▌  bien, gracias").await;
    ana.key("Escape");

    // On a phone's screen.
    ana.tmux(&["resize-window", "-t", "ana", "-x", "40", "-y", "16"]);
    ana.comes_to("fit", |screen| screen.contains("bien, gracias") && !screen.contains('│')).await;
    ana.tmux(&["resize-window", "-t", "ana", "-x", "100", "-y", "24"]);
    ana.shows("│").await;

    end(&bruno, "TERM").await;
    end(&ana, "HUP").await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_group_in_the_terminal_has_invitations_threads_pins_and_drafts() {
    let cluster = Cluster::builder().set("search.people", true).nodes(1).stores(1).long_timeouts().start().await;
    let [ana, bruno] = ["ana", "bruno"].map(|name| Terminal::start(&cluster, name, 1, (110, 30)));
    let mut tablet = Actor::connect(&cluster, 2, "ana", Transport::NativeJson).await;
    let group = tablet.create("g", "Libros", &[]).await.conversation_id;
    ana.shows("Libros").await;
    ana.key("Enter");
    ana.shows("write a message").await;
    ana.says("/invite 2");
    let join = format!("/join {group}/");
    let code = eventually("the invitation", async || {
        let screen = ana.screen();
        screen.split_once(&join)?.1.get(..32).filter(|code| code.chars().all(char::is_alphanumeric)).map(str::to_owned)
    });
    let code = code.await;
    ana.key("Escape");
    ana.shows_no(&join).await;
    ana.shows("changed: invitations").await;
    bruno.shows("● online").await;
    bruno.says(&format!("{join}{code}"));
    bruno.shows("Libros").await;

    ana.says("/all which one?");
    bruno.shows("to all").await;
    ana.shows("✓").await;
    ana.says("/pin");
    bruno.shows("to all · pinned").await;
    bruno.says("/thread this one");
    ana.shows("to all · 1 reply · pinned").await;
    for name in ["aaaa", "bbbb"] {
        tablet.call(schedule(message_in(group, name, "some day"), now_ms() + HOUR_MS)).await;
    }
    ana.says("/later");
    ana.shows("#bbbb · ").await;
    ana.key("Escape");
    ana.shows_no("#bbbb").await;
    ana.says("/cancel AAAA");
    ana.shows("cancelled").await;
    ana.says("/later #bbbb 1s good night");
    bruno.shows("good night").await;
    bruno.says("/report spam at this hour");
    bruno.shows("reported to the moderators").await;
    // The terminal asks once, and a first search may be incomplete.
    finds(&mut tablet, serde_json::json!({ "text": "night" }), &["good [night]"]).await;
    finds_people(&mut tablet, "bruno", &[cluster.login("bruno").await.user]).await;
    for (command, found) in [("/find IGH", "[night]"), ("/people bru", " · /dm ")] {
        ana.says(command);
        ana.shows(found).await;
        ana.key("Escape");
        ana.shows_no(found).await;
    }
    ana.says("/keep muted");
    ana.shows("⊘").await;
    tablet.call(keep(group, serde_json::json!({ "draft": "from the tablet" }))).await;
    ana.shows("draft: from the").await;
    bruno.says("/info");
    bruno.shows("who_writes: member").await;
    cluster.assert_no_errors();
}

/// Asked to end, it leaves the terminal as it was.
async fn end(terminal: &Terminal, signal: &str) {
    let kill = format!("kill -{signal} {}", terminal.pid());
    assert!(Command::new("sh").args(["-c", &kill]).status().expect("a shell starts").success());
    terminal.shows("exit 0").await;
    terminal.shows(" echo ").await;
    assert!(!terminal.screen().contains("Tertulia"), "{}", terminal.screen());
    assert_eq!(
        terminal.tmux(&["display-message", "-p", "-t", terminal.name(), "#{alternate_on}#{cursor_flag}"]).trim(),
        "01"
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_terminal_shows_its_offline_status_and_sends_queued_messages_once() {
    let cluster = Cluster::builder().nodes(1).stores(1).start().await;
    let ana = Terminal::start(&cluster, "ana", 1, (100, 24));
    let bruno = Terminal::start(&cluster, "bruno", 2, (100, 24));
    for terminal in [&ana, &bruno] {
        terminal.shows("● online").await;
    }
    ana.says("/dm bruno");
    ana.shows("no messages yet").await;
    ana.says("before");
    bruno.shows("before").await;
    bruno.key("Enter");
    bruno.shows("write a message").await;

    cluster.kill(Member::Router(1));
    ana.shows("◌ connecting …").await;
    for number in 1..=3 {
        ana.says(&format!("in the tunnel, {number}"));
    }
    ana.comes_to("keep them", |screen| screen.contains("3 waiting") && screen.contains("in the tunnel, 3")).await;
    bruno.says("meanwhile");

    // It is all there after a start without a network, also the sign-in.
    ana.key("C-c");
    ana.shows("3 waiting to be sent").await;
    drop(ana);
    let ana = Terminal::start(&cluster, "ana", 1, (100, 24));
    ana.comes_to("show it", |screen| screen.contains("in the tunnel, 3") && screen.contains("3 waiting")).await;
    ana.shows("not signed in: no response from").await;
    ana.key("Enter");
    ana.comes_to("have it", |screen| screen.contains("in the tunnel, 1") && screen.contains("◌")).await;

    cluster.start(Member::Router(1));
    cluster.wait_ready(Member::Router(1)).await;
    ana.shows("● online").await;
    ana.shows_no("waiting").await;
    bruno.shows("in the tunnel, 3").await;
    ana.shows("meanwhile").await;
    // The list shows the newest one too.
    let history = |screen: &str| -> Vec<String> {
        let rows = screen.lines().filter_map(|row| row.split_once('│')).map(|(_, row)| row.trim());
        let said = rows.filter(|row| row.starts_with("in the tunnel"));
        said.map(|row| row.chars().take("in the tunnel, 1".len()).collect()).collect()
    };
    for terminal in [&ana, &bruno] {
        let screen = terminal.screen();
        assert_eq!(history(&screen), ["in the tunnel, 1", "in the tunnel, 2", "in the tunnel, 3"], "{screen}");
    }
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn tail_prints_the_requested_number_of_messages_on_a_new_client() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let bruno = Actor::connect(&cluster, 1, "bruno", Transport::NativeJson).await;
    for number in 1..=60 {
        ana.send(bruno.user(), &format!("t{number}"), &number.to_string()).await;
    }
    let wanted: Vec<String> = (1..=60).map(|number| number.to_string()).collect();
    // `send` returns before the recipient's mailbox has the message.
    eventually("all of them to be told", async || {
        let lines = json(script(&cluster, "bruno", &["tail", "--json", "-n", "60"])).await;
        let lines = lines.iter().map(|line| line["content"].as_str().unwrap_or_default().to_owned());
        (lines.collect::<Vec<_>>() == wanted).then_some(())
    })
    .await;
}

/// `tertulia tail --follow`, ended when it is dropped.
struct Following(Child);

impl Drop for Following {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn cli_commands_send_sync_tail_and_search_with_the_right_exit_codes() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let sent = run(script(&cluster, "ana", &["send", "--to", "bruno", "hello", "from", "a", "script"])).await;
    assert_eq!(sent.status.code(), Some(0), "{}", String::from_utf8_lossy(&sent.stderr));
    let printed = String::from_utf8_lossy(&sent.stdout).into_owned();
    let (seq, id) = printed.trim().split_once(' ').expect("a seq and an id");
    assert_eq!((seq, id.len()), ("1", 26));

    // `send` returns before the recipient's mailbox has the message.
    let synced = eventually("the message to be in bruno's mailbox", async || {
        let synced = json(script(&cluster, "bruno", &["sync", "--json"])).await;
        assert_eq!(synced[0]["settled"], true);
        (synced[0]["unread_total"] == 1).then_some(synced)
    })
    .await;
    let row = &synced[0]["conversations"][0];
    assert_eq!((&row["kind"], &row["name"]), (&Value::from("direct"), &Value::from("ana")));
    let listed = json(script(&cluster, "bruno", &["list", "--json"])).await;
    assert_eq!(&listed[0], row);

    let tailed = json(script(&cluster, "bruno", &["tail", "--json"])).await;
    assert_eq!((&tailed[0]["id"], &tailed[0]["content"]), (&Value::from(id), &Value::from("hello from a script")));
    let found = json(script(&cluster, "bruno", &["search", "--json", "SCRI"])).await;
    assert_eq!(found[0]["excerpt"], "hello from a [script]");

    let mut follow = script(&cluster, "bruno", &["tail", "--json", "--follow", "-n", "1"]);
    let mut following = Following(follow.stdout(Stdio::piped()).spawn().expect("it starts"));
    let output = BufReader::new(following.0.stdout.take().expect("it is piped"));
    let (lines, mut followed) = tokio::sync::mpsc::unbounded_channel();
    let reader =
        std::thread::spawn(move || output.lines().map_while(Result::ok).for_each(|line| drop(lines.send(line))));
    let mut next = async || {
        let line = tokio::time::timeout(tertulia_test_support::DEADLINE, followed.recv()).await;
        let line: Value = serde_json::from_str(&line.expect("it comes").expect("it follows")).expect("JSON");
        line["content"].as_str().map(str::to_owned)
    };
    // It prints the existing message first, so all later lines are new messages.
    assert_eq!(next().await.as_deref(), Some("hello from a script"));
    for number in 0..3 {
        let sent = run(script(&cluster, "ana", &["send", "--to", "bruno", &format!("number {number}")])).await;
        assert!(sent.status.success());
    }
    for number in 0..3 {
        assert_eq!(next().await, Some(format!("number {number}")));
    }
    // Only one process can use a device's data. The error names the process that has it.
    let refused = run(script(&cluster, "bruno", &["list"])).await;
    let complaint = String::from_utf8_lossy(&refused.stderr).into_owned();
    assert_eq!(refused.status.code(), Some(1));
    assert!(complaint.contains(&format!("process {}", following.0.id())), "{complaint}");
    drop(following);
    reader.join().expect("it does not panic");

    // The exit codes of a refused message, of one that stays in the outbox, and of wrong usage.
    let long = "x".repeat(20_000);
    assert_eq!(run(script(&cluster, "ana", &["send", "--to", "bruno", &long])).await.status.code(), Some(1));
    cluster.kill(Member::Router(1));
    let kept = run(script(&cluster, "ana", &["send", "--to", "bruno", "--json", "--timeout", "1", "later"])).await;
    assert_eq!(kept.status.code(), Some(3), "{}", String::from_utf8_lossy(&kept.stderr));
    let line: Value = serde_json::from_slice(&kept.stdout).expect("JSON");
    assert_eq!((&line["status"], line.get("seq")), (&Value::from("pending"), None));
    assert_eq!(run(script(&cluster, "ana", &["send", "hello"])).await.status.code(), Some(2));
    for command in ["sync", "tail"] {
        let not_fetched = run(script(&cluster, "ana", &[command, "--timeout", "1"])).await;
        assert_eq!(not_fetched.status.code(), Some(3), "{command}");
    }
    cluster.start(Member::Router(1));
    cluster.wait_ready(Member::Router(1)).await;
    let synced = json(script(&cluster, "ana", &["sync", "--json"])).await;
    assert_eq!((&synced[0]["settled"], &synced[0]["waiting"]), (&Value::from(true), &Value::from(0)));
    eventually("bruno to read it", async || {
        let tailed = json(script(&cluster, "bruno", &["tail", "--json", "-n", "1"])).await;
        (tailed[0]["content"] == "later").then_some(())
    })
    .await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_token_command_signs_in_and_the_last_user_is_known_without_it() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let login = cluster.login("carla").await;
    let file = cluster.folder().join("token");
    std::fs::write(&file, &login.token).expect("it is written");
    let with_command = |command: &str, more: &[&str]| {
        let mut script = Command::new(binary("tertulia"));
        script
            .args(["--router", &cluster.ws_url(1), "--token-command", command, "--data"])
            .arg(data(&cluster, "carla"));
        script.args(more).current_dir(cluster.folder());
        script
    };
    let command = format!("cat {}", file.display());
    // Ana's name is known only after she has connected.
    let there = cluster.connect(1, "ana").await;
    let ana = cluster.login("ana").await.user.to_string();
    let sent = json(with_command(&command, &["send", "--json", "--to", &ana, "hola"])).await;
    assert_eq!(
        (&sent[0]["status"], &sent[0]["sender_id"]),
        (&Value::from("sent"), &Value::from(login.user.to_string()))
    );
    assert!(run(with_command(&command, &["sync"])).await.status.success());
    drop(there);
    let listed = json(with_command("echo no network >&2; false", &["list", "--json"])).await;
    assert_eq!(listed[0]["name"], "ana");
    let kept =
        run(with_command("echo no network >&2; false", &["send", "--to", "ana", "--timeout", "1", "¿ana?"])).await;
    let complaint = String::from_utf8_lossy(&kept.stderr).into_owned();
    assert!(kept.status.code() == Some(3) && complaint.contains("no network"), "{complaint}");
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_private_ca_is_trusted_only_with_the_ca_flag() {
    let cluster = Cluster::builder().nodes(1).routers(1).stores(1).start().await;
    let secured = Secured::before(&cluster, 1).await;
    let send = |seconds: &str, more: &[&str]| {
        let mut command = Command::new(binary("tertulia"));
        command.args(["--as", "ana", "--router", &secured.url(), "--data"]).arg(data(&cluster, "ana")).args(more);
        command.args(["send", "--timeout", seconds, "--to", "bruno", "hola"]).current_dir(cluster.folder());
        command
    };
    let authority = secured.authority.display().to_string();
    // Also for the sign-in, and for keys.
    let sent = run(send("20", &["--ca", &authority])).await;
    assert_eq!(sent.status.code(), Some(0), "{}", String::from_utf8_lossy(&sent.stderr));
    assert_eq!(run(send("2", &[])).await.status.code(), Some(3));
    let none = cluster.folder().join("none.pem");
    std::fs::write(&none, "no certificate").expect("it is written");
    for wrong in [none.display().to_string(), "missing.pem".to_owned()] {
        let refused = run(send("2", &["--ca", &wrong])).await;
        let complaint = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert_eq!(refused.status.code(), Some(2), "{complaint}");
    }
    cluster.assert_no_errors();
}
