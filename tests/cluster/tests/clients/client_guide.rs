//! The programs in the clients' manuals, exactly as printed. Those in Kotlin and Swift are run by `scripts/bindings --try`.

use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::Stdio,
};

use tertulia_test_support::{Client, Cluster, DEADLINE, binary, bindings::python_with_the_package, within};
use tertulia_wire::client::{Event, Push};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

const GUIDE: &str = "docs/build/client.md";

fn in_checkout(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// The page's only block in this language that is marked as tested here.
fn program(page: &str, language: &str) -> String {
    let text = fs::read_to_string(in_checkout(page)).unwrap();
    let blocks: Vec<_> = text.split(&format!("client_guide.rs -->\n```{language}\n")).skip(1).collect();
    assert_eq!(blocks.len(), 1, "blocks of {language} in {page}");
    blocks[0].split_once("```").expect("the block ends").0.to_owned()
}

async fn cluster() -> Cluster {
    Cluster::builder().nodes(1).stores(1).long_timeouts().start().await
}

/// Skips receipts and the user's own messages.
async fn next_from_others(client: &mut Client) -> Event {
    loop {
        match client.push().await {
            Push::New(new) if new.message.sender_id != client.user() => return new.message,
            _ => {}
        }
    }
}

/// Runs a program that greets Bruno, and waits until it prints his answer.
async fn greets_and_prints_the_answer(cluster: &Cluster, language: &str, command: &mut Command) {
    let mut bruno = cluster.connect(2, "bruno").await;
    command.arg(cluster.router_url(1)).current_dir(cluster.folder()).stdout(Stdio::piped()).kill_on_drop(true);
    let mut running = command.spawn().unwrap();
    let mut lines = BufReader::new(running.stdout.take().unwrap()).lines();

    let greeting = next_from_others(&mut bruno).await;
    assert_eq!(greeting.content, Some(format!("Hello from {language}!")));
    let answer = format!("Hello, {language}");
    bruno.send(greeting.sender_id, language, &answer).await;
    within(&format!("the {language} program to print the answer"), DEADLINE, async {
        while lines.next_line().await.unwrap().expect("it keeps running") != format!("bruno: {answer}") {}
    })
    .await;
    running.kill().await.unwrap();
}

#[tokio::test]
async fn the_rust_program_in_the_guide_matches_the_example_file_and_chats() {
    let example = "client/sdk/examples/hello.rs";
    assert_eq!(program(GUIDE, "rust"), fs::read_to_string(in_checkout(example)).unwrap(), "{GUIDE} and {example}");
    let cluster = cluster().await;
    greets_and_prints_the_answer(&cluster, "Rust", &mut Command::new(binary("examples/hello"))).await;
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_python_programs_in_the_guides_send_and_receive_messages() {
    let cluster = cluster().await;
    let python = python_with_the_package(cluster.folder());
    let of = |page| {
        let mut command = Command::new(&python);
        command.args(["-c", &program(page, "python")]).current_dir(cluster.folder()).kill_on_drop(true);
        command
    };
    greets_and_prints_the_answer(&cluster, "Python", &mut of(GUIDE)).await;

    let (bot, mut carla) = (cluster.login("bot").await, cluster.connect(2, "carla").await);
    let mut script = of("docs/build/bots.md");
    script.args([cluster.router_url(1), bot.user.to_string(), bot.token, carla.user().to_string(), "Done".to_owned()]);
    let output = within("the script to end", DEADLINE, script.output()).await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    assert_eq!(String::from_utf8_lossy(&output.stdout), "SENT\n");
    assert_eq!(next_from_others(&mut carla).await.content.as_deref(), Some("Done"));
    cluster.assert_no_errors();
}

#[tokio::test]
async fn the_javascript_program_chats() {
    let cluster = cluster().await;
    // As `npm install FOLDER` links it.
    let modules = cluster.folder().join("node_modules");
    fs::create_dir(&modules).unwrap();
    symlink(in_checkout("client/typescript"), modules.join("tertulia-client")).unwrap();
    fs::write(cluster.folder().join("hello.mjs"), program("docs/build/typescript.md", "js")).unwrap();
    greets_and_prints_the_answer(&cluster, "JavaScript", Command::new("node").arg("hello.mjs")).await;
    cluster.assert_no_errors();
}
