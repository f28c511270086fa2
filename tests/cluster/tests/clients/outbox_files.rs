//! Files in the Rust client's outbox, on a real cluster whose bucket is behind a link that can stall.

use std::{assert_matches, fs, sync::Arc};

use tertulia_client::{
    Client, ClientError, ConversationId, DecryptState, FilePart, Message, MessageId, MessageStatus, NewFile, Options,
    SendMessage, Stage,
};
use tertulia_test_support::{Cluster, Member, eventually, terminal};
use tokio::{
    io::{self, AsyncReadExt as _},
    net::{TcpListener, TcpStream},
    sync::RwLock,
};

use crate::encryption::{
    messages::Phone,
    trust::{PHOTO, THUMBNAIL, event, photo},
};

const HASH: &str = "1QcSHQRnh493V4dIh4eXh1h4kJUI";
/// More than the sockets' buffers take.
const VIDEO_BYTES: usize = 20 << 20;

/// Opens the user's only database. The client is offline.
pub async fn open(cluster: &Cluster, name: &str) -> Client {
    let login = cluster.login(name).await;
    let options = Options::new(cluster.folder().join(format!("{name}.db")), login.user, vec![cluster.ws_url(1)]);
    Client::open(options, move |_| Some(login.token.clone())).unwrap()
}

/// Puts a relay before the bucket. While the lock is held, each connection stalls after a megabyte.
async fn relay_bucket(cluster: &Cluster) -> Arc<RwLock<()>> {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let (bucket, lock) = (cluster.bucket_url().split('/').nth(2).unwrap().to_owned(), Arc::new(RwLock::new(())));
    let stall = lock.clone();
    tokio::spawn(async move {
        loop {
            let (mut from_client, mut to_client) = listener.accept().await.unwrap().0.into_split();
            let (mut from_bucket, mut to_bucket) = TcpStream::connect(&bucket).await.unwrap().into_split();
            let stall = stall.clone();
            tokio::spawn(async move { io::copy(&mut from_bucket, &mut to_client).await });
            tokio::spawn(async move {
                io::copy(&mut (&mut from_client).take(1 << 20), &mut to_bucket).await?;
                drop(stall.read().await);
                io::copy(&mut from_client, &mut to_bucket).await
            });
        }
    });
    cluster.kill(Member::Router(1));
    cluster.start_with(Member::Router(1), &[("attachments.endpoint", &url)]);
    cluster.wait_ready(Member::Router(1)).await;
    lock
}

fn video() -> NewFile {
    NewFile {
        name: "vídeo 1.mp4".into(),
        content_type: "video/mp4".into(),
        bytes: vec![7; VIDEO_BYTES],
        ..NewFile::default()
    }
}

fn with_placeholder() -> SendMessage {
    SendMessage { placeholders: vec![Some(HASH.into())], ..SendMessage::default() }
}

fn sent_bytes(client: &Client, id: MessageId) -> Vec<usize> {
    client.uploads(id).unwrap().iter().map(|it| it.sent_bytes as usize).collect()
}

async fn is_uploading(client: &Client, id: MessageId) {
    eventually("a part of the video", async || sent_bytes(client, id).pop().filter(|it| (1..VIDEO_BYTES).contains(it)))
        .await;
}

async fn received(phone: &Phone, conversation: ConversationId, seq: u64) -> Message {
    event(phone, conversation, |it| it.seq.unwrap().get() == seq).await
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queued_files_keep_their_order_survive_restarts_and_can_be_cancelled() {
    let cluster = Cluster::builder().nodes(1).routers(1).long_timeouts().with_bucket().start().await;
    let link = relay_bucket(&cluster).await;
    let (bea, caro) = (Phone::new(&cluster, "bea", "phone").await, Phone::new(&cluster, "caro", "phone").await);
    let ana = open(&cluster, "ana").await;
    let (with_bea, with_caro) = (ana.direct(bea.user()), ana.direct(caro.user()));
    let album = ana.queue_files(with_bea, with_placeholder(), vec![photo(), video()]).unwrap();
    ana.send(with_bea, "after the album").unwrap();
    let mistake = ana.queue_files(with_caro, SendMessage::default(), vec![video()]).unwrap();
    ana.send(with_caro, "after the mistake").unwrap();
    assert_eq!(sent_bytes(&ana, album), [0, 0]);
    assert_matches!(ana.forward(album, with_caro), Err(ClientError::NotHere(_)));

    // A cancelled upload frees its conversation, and the stalled one holds only its own.
    let stalled = link.write().await;
    ana.set_stage(Stage::Foreground);
    is_uploading(&ana, album).await;
    is_uploading(&ana, mistake).await;
    assert!(ana.withdraw(ana.order_of(mistake).unwrap().unwrap()).unwrap());
    assert_eq!(received(&caro, with_caro, 1).await.content.text.unwrap(), "after the mistake");
    assert_eq!(ana.message(mistake).unwrap(), None);

    ana.set_stage(Stage::Offline);
    eventually("the upload to stop", async || (sent_bytes(&ana, album)[1] == 0).then_some(())).await;
    ana.set_stage(Stage::Foreground);
    is_uploading(&ana, album).await;
    ana.close();
    drop(stalled);

    let ana = open(&cluster, "ana").await;
    assert_eq!(sent_bytes(&ana, album), [PHOTO.len(), 0]);
    assert_eq!(ana.download(album, 0, FilePart::File).unwrap(), PHOTO);
    ana.set_stage(Stage::Background { flush_ms: 60_000 });
    assert_eq!(received(&bea, with_bea, 2).await.content.text.unwrap(), "after the album");
    let got = received(&bea, with_bea, 1).await.id;
    assert_eq!(bea.client.files(got).unwrap()[1].name, "vídeo 1.mp4");
    assert!(bea.client.download(got, 1, FilePart::File).unwrap() == video().bytes);
    assert!(sent_bytes(&ana, album).is_empty());

    ana.set_stage(Stage::Foreground);
    ana.edit(album, "a caption").unwrap();
    ana.forward(album, with_caro).unwrap();
    event(&bea, with_bea, |it| it.edited_at_ms.is_some()).await;
    for (phone, id) in [(&bea, got), (&caro, received(&caro, with_caro, 2).await.id)] {
        assert_eq!(phone.client.placeholders(id).unwrap(), [Some(HASH.to_owned()), None]);
    }
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn queued_files_are_encrypted_a_refused_one_can_be_retried_and_the_terminal_queues_them() {
    let cluster = Cluster::builder().nodes(1).routers(1).long_timeouts().with_bucket().start().await;
    let (ana, bea) = (open(&cluster, "ana").await, Phone::new(&cluster, "bea", "phone").await);
    let direct = ana.direct(bea.user());
    let page = NewFile { name: "a.html".into(), content_type: "text/html".into(), ..photo() };
    let refused = ana.queue_files(direct, with_placeholder(), vec![photo(), page]).unwrap();
    ana.set_stage(Stage::Foreground);
    let failed = async || ana.message(refused).unwrap().filter(|it| it.status == MessageStatus::Failed)?.error;
    let reason = eventually("the type to be refused", failed).await;
    assert!(reason.contains("type"), "{reason}");
    ana.close();

    // An encrypted file may have any type. The photo that was uploaded in the clear is not used.
    let ana = open(&cluster, "ana").await;
    ana.set_encrypted(direct, true).unwrap();
    assert!(ana.retry(ana.order_of(refused).unwrap().unwrap()).unwrap());
    let secret = ana.queue_files(direct, with_placeholder(), vec![photo()]).unwrap();
    assert!(ana.files(secret).unwrap()[0].is_encrypted);
    ana.set_stage(Stage::Foreground);
    for (seq, names) in [(1, &["passport.jpg", "a.html"][..]), (2, &["passport.jpg"][..])] {
        let got =
            event(&bea, direct, |it| it.seq.unwrap().get() == seq && it.decrypt_state == DecryptState::Decrypted).await;
        let encrypted = bea.client.files(got.id).unwrap().into_iter().filter(|it| it.is_encrypted);
        assert_eq!(encrypted.map(|it| it.name).collect::<Vec<_>>(), names);
        assert!(!format!("{:?}", got.content).contains("passport"));
        assert!(bea.client.placeholders(got.id).unwrap().is_empty());
        assert_eq!(bea.client.download(got.id, 0, FilePart::File).unwrap(), PHOTO);
        assert_eq!(bea.client.download(got.id, 0, FilePart::Thumbnail).unwrap(), THUMBNAIL);
    }

    let (path, to) = (cluster.folder().join("list.txt"), bea.user().to_string());
    let with_caro = bea.client.direct(cluster.login("caro").await.user);
    let run = async |arguments: &[&str]| terminal::run(terminal::script(&cluster, "caro", arguments)).await;
    assert!(run(&["sync"]).await.status.success());
    fs::write(&path, "eggs").unwrap();
    cluster.kill(Member::Router(1));
    let kept = run(&["send", "--to", &to, "--file", path.to_str().unwrap(), "--timeout", "1"]).await;
    assert!(String::from_utf8_lossy(&kept.stderr).contains("saved, but not sent yet"), "{kept:?}");
    fs::remove_file(&path).unwrap();
    cluster.start(Member::Router(1));
    cluster.wait_ready(Member::Router(1)).await;
    assert!(run(&["sync"]).await.status.success());
    assert_eq!(bea.client.download(received(&bea, with_caro, 1).await.id, 0, FilePart::File).unwrap(), b"eggs");
    cluster.assert_no_errors();
}
