//! End-to-end encryption between clients, over real routers, nodes and stores: who reads what is said, and that nobody else does.

use std::{assert_matches, fs, path::Path};

use crate::fixtures::{commands::now_ms, recorder::Recorder, tables::tables_with};
use memchr::memmem;
use tertulia_client::{
    Client, ClientError, ClientEventKind, ConversationId, DecryptState, DeviceState, KeptChange, Options, Stage, UserId,
};
use tertulia_test_support::{
    Cluster, FakeFcm, Login, Member, Receiver, actor::message_in, eventually, fcm::Behaviour, receiver::HookResponse,
};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::TcpStream,
};

/// A device of a user.
pub struct Phone {
    pub client: Client,
    pub login: Login,
}

impl Phone {
    pub async fn new(cluster: &Cluster, name: &str, device: &str) -> Self {
        Self::through(cluster, name, device, cluster.ws_url(1)).await
    }

    pub async fn through(cluster: &Cluster, name: &str, device: &str, url: String) -> Self {
        Self::with(cluster, name, device, url, false).await
    }

    async fn with(cluster: &Cluster, name: &str, device: &str, url: String, always_encrypt: bool) -> Self {
        let login = cluster.login(name).await;
        let folder = cluster.folder().join("phones");
        fs::create_dir_all(&folder).unwrap();
        let options = Options {
            device_name: Some(format!("{name}'s {device}")),
            always_encrypt,
            ..Options::new(folder.join(format!("{name}-{device}.db")), login.user, vec![url])
        };
        let token = login.token.clone();
        let client = Client::open(options, move |_| Some(token.clone())).unwrap();
        client.set_stage(Stage::Foreground);
        let phone = Self { client, login };
        phone.is_published(cluster).await;
        phone
    }

    /// Others find its keys.
    async fn is_published(&self, cluster: &Cluster) {
        let device = self.client.device_id().to_string();
        eventually("the device to be published", async || {
            let answer =
                cluster.ask_as(&self.login.token, Member::Router(1), "GET", "/v1/keys/devices", None).await.ok()?;
            answer.json().to_string().contains(&device).then_some(())
        })
        .await;
    }

    pub fn user(&self) -> UserId {
        self.login.user
    }

    pub fn texts(&self, conversation: ConversationId) -> Vec<(Option<String>, DecryptState)> {
        let messages = self.client.messages(conversation, None, 500).unwrap();
        let messages = messages.into_iter().filter(|it| it.kind == ClientEventKind::Message && it.seq.is_some());
        messages.map(|it| (it.content.text, it.decrypt_state)).collect()
    }

    pub async fn shows(&self, conversation: ConversationId, texts: &[&str]) {
        let wanted: Vec<_> = texts.iter().map(|text| (Some((*text).to_owned()), DecryptState::Decrypted)).collect();
        self.client.show(conversation);
        eventually(&format!("{} to show {texts:?}", self.login.name), async || {
            // The setting that makes the others encrypt follows the first message of a direct conversation.
            let encrypts = self.client.conversation(conversation).unwrap().is_some_and(|it| it.encrypts);
            (encrypts && self.texts(conversation) == wanted).then_some(())
        })
        .await;
    }
}

async fn cluster() -> Cluster {
    Cluster::builder().nodes(2).start().await
}

pub fn contains(bytes: &[u8], text: &[u8]) -> bool {
    memmem::find(bytes, text).is_some()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_forward_is_encrypted_for_its_destination_and_a_draft_stays_local() {
    let cluster = cluster().await;
    let (ana, tablet) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "ana", "tablet").await);
    let (bea, caro) = (Phone::new(&cluster, "bea", "phone").await, Phone::new(&cluster, "caro", "phone").await);
    let [with_bea, with_caro] = [&bea, &caro].map(|it| ana.client.set_encrypted_with(it.user(), true).unwrap());
    let said = ana.client.send(with_bea, "a secret").unwrap();
    ana.shows(with_bea, &["a secret"]).await;
    ana.client.forward(said, with_caro).unwrap();
    caro.shows(with_caro, &["a secret"]).await;
    assert!(caro.client.messages(with_caro, None, 9).unwrap().iter().any(|it| it.content.forwarded_from.is_some()));

    let in_the_open = ana.client.schedule(with_bea, message_in(with_bea, "t", "a secret"), now_ms());
    assert!(in_the_open.unwrap_err().to_string().contains("encrypted"));

    let change = KeptChange { draft: Some("a secret draft".into()), pinned: Some(true), ..KeptChange::default() };
    ana.client.keep(with_bea, change).unwrap();
    let kept =
        |phone: &Phone| phone.client.conversation(with_bea).unwrap().map(|it| it.kept).filter(|it| it.version > 0);
    for (phone, draft) in [(&tablet, ""), (&ana, "a secret draft")] {
        let kept = eventually("the server's kept state", async || kept(phone)).await;
        assert_eq!((kept.pinned, &*kept.draft), (true, draft));
    }
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn all_member_devices_decrypt_direct_and_group_messages() {
    let cluster = cluster().await;
    let (ana, tablet) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "ana", "tablet").await);
    let (bea, laptop) = (Phone::new(&cluster, "bea", "phone").await, Phone::new(&cluster, "bea", "laptop").await);
    let caro = Phone::new(&cluster, "caro", "phone").await;
    let conversation = ana.client.set_encrypted_with(bea.user(), true).unwrap();
    let first = ana.client.send_to(bea.user(), "hola").unwrap();
    for phone in [&ana, &tablet, &bea, &laptop] {
        phone.shows(conversation, &["hola"]).await;
    }
    bea.client.send(conversation, "¿qué tal?").unwrap();
    for phone in [&ana, &tablet, &bea, &laptop] {
        phone.shows(conversation, &["hola", "¿qué tal?"]).await;
    }
    ana.client.edit(first, "hola, bea").unwrap();
    for phone in [&ana, &tablet, &bea, &laptop] {
        phone.shows(conversation, &["hola, bea", "¿qué tal?"]).await;
    }
    assert_eq!(laptop.client.search("qué", 10).unwrap().len(), 1);

    let group = ana.client.create_group("three", vec![bea.user(), caro.user()]).unwrap();
    ana.client.set_encrypted(group, true).unwrap();
    ana.client.send(group, "to all three").unwrap();
    for phone in [&ana, &tablet, &bea, &laptop, &caro] {
        phone.shows(group, &["to all three"]).await;
    }
    caro.client.send(group, "from Caro").unwrap();
    for phone in [&tablet, &laptop] {
        phone.shows(group, &["to all three", "from Caro"]).await;
    }
    // Who was taken out reads nothing more; the others do.
    ana.client.remove_members(group, vec![caro.user()]).unwrap();
    ana.client.send(group, "without Caro").unwrap();
    laptop.shows(group, &["to all three", "from Caro", "without Caro"]).await;
    assert_eq!(caro.texts(group).len(), 2);

    // Dan's device does not know yet that the conversation is encrypted.
    let dan = Phone::with(&cluster, "dan", "phone", cluster.ws_url(2), true).await;
    dan.client.send_to(caro.user(), "from Dan").unwrap();
    caro.shows(dan.client.direct(caro.user()), &["from Dan"]).await;
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn safety_numbers_match_and_a_new_device_resets_verification() {
    let cluster = cluster().await;
    let (ana, bea) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "bea", "phone").await);
    let number = ana.client.safety_number(bea.user()).unwrap();
    assert_eq!(number, bea.client.safety_number(ana.user()).unwrap());
    assert!(ana.client.verify(bea.user(), &"1".repeat(60)).is_err());
    ana.client.verify(bea.user(), &number.to_string()).unwrap();
    assert!(ana.client.is_verified(bea.user()).unwrap());
    let laptop = Phone::new(&cluster, "bea", "laptop").await;
    // `safety_number` fetches the devices from the server, and not from a cache.
    assert_eq!(ana.client.safety_number(bea.user()).unwrap(), laptop.client.safety_number(ana.user()).unwrap());
    // To decrypt a message from a new device, Ana must fetch its keys, and so notices it.
    let conversation = laptop.client.set_encrypted_with(ana.user(), true).unwrap();
    laptop.client.send_to(ana.user(), "from a new device").unwrap();
    ana.shows(conversation, &["from a new device"]).await;
    assert!(!ana.client.is_verified(bea.user()).unwrap());
    assert_eq!(ana.client.devices(bea.user()).unwrap().len(), 2);
    assert_eq!(ana.client.safety_number(bea.user()).unwrap(), laptop.client.safety_number(ana.user()).unwrap());
    cluster.assert_no_errors();
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_device_gets_old_keys_from_the_backup_and_missed_keys_by_request() {
    let cluster = cluster().await;
    let (ana, bea) = (Phone::new(&cluster, "ana", "phone").await, Phone::new(&cluster, "bea", "phone").await);
    let conversation = ana.client.set_encrypted_with(bea.user(), true).unwrap();
    ana.client.send_to(bea.user(), "long ago").unwrap();
    bea.shows(conversation, &["long ago"]).await;
    let recovery = bea.client.create_backup().unwrap();
    bea.client.send(conversation, "since the backup").unwrap();
    ana.shows(conversation, &["long ago", "since the backup"]).await;

    // Ana has just fetched Bea's devices, so she does not know of this new one.
    let laptop = Phone::new(&cluster, "bea", "laptop").await;
    ana.client.send(conversation, "missed").unwrap();
    bea.shows(conversation, &["long ago", "since the backup", "missed"]).await;
    laptop.client.show(conversation);
    eventually("what cannot be read to be shown so", async || {
        let states: Vec<_> = laptop.texts(conversation).into_iter().map(|(_, state)| state).collect();
        (states.len() == 3 && states[0] == DecryptState::KeyMissing).then_some(())
    })
    .await;
    eventually("the missing key to come", async || {
        let last = laptop.texts(conversation).pop()?;
        (last.0.as_deref() == Some("missed")).then_some(())
    })
    .await;
    assert_eq!(laptop.texts(conversation)[0].1, DecryptState::KeyMissing, "nobody gives it what is old");

    assert!(laptop.client.restore_backup("not a recovery key").is_err());
    eventually("the backup to have both keys", async || {
        (laptop.client.restore_backup(&recovery.to_string()).is_ok()
            && laptop.texts(conversation).iter().all(|(_, state)| *state == DecryptState::Decrypted))
        .then_some(())
    })
    .await;
    laptop.shows(conversation, &["long ago", "since the backup", "missed"]).await;

    // Nobody encrypts for a removed device.
    let device = laptop.client.device_id();
    bea.client.forget_device(device).unwrap();
    bea.client.send(conversation, "without the laptop").unwrap();
    ana.shows(conversation, &["long ago", "since the backup", "missed", "without the laptop"]).await;

    // A device that has erased its keys still lists and removes the others, and refuses at once what needs keys.
    let (erased, user) = (&laptop.client, bea.client.user());
    erased.forget_device(device).unwrap();
    let states = || erased.devices(user).unwrap().into_iter().map(|it| it.state).collect::<Vec<_>>();
    assert_eq!(states(), [DeviceState::Known]);
    assert!(erased.has_backup().unwrap() && !erased.is_verified(ana.client.user()).unwrap());
    assert_eq!(erased.not_in_backup().unwrap(), None);
    for error in [
        erased.safety_number(ana.client.user()).err(),
        erased.device_number(bea.client.device_id()).err(),
        erased.keys_published().err(),
        erased.create_backup().err(),
        erased.restore_backup(&recovery.to_string()).err(),
    ] {
        assert_matches!(error, Some(ClientError::NotHere(why)) if why.contains("erased"));
    }
    erased.forget_device(bea.client.device_id()).unwrap();
    assert_eq!(states(), [DeviceState::Gone]);
    erased.send(conversation, "without keys").unwrap();
    let failed = eventually("the message to fail", async || erased.failed().unwrap().pop()).await;
    assert_eq!(failed.code, "forbidden");
    cluster.assert_no_errors();
}

/// What is in a file below a folder, but for the phones' own.
pub fn files_with(folder: &Path, text: &[u8], found: &mut Vec<String>) {
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() && !path.ends_with("phones") {
            files_with(&path, text, found);
        } else if path.is_file() && fs::read(&path).is_ok_and(|bytes| contains(&bytes, text)) {
            found.push(path.display().to_string());
        }
    }
}

/// Where Redis saves what it holds.
const REDIS_FILE: &str = "dump.rdb";

/// All that Redis holds, in its file, as it is.
pub async fn save_redis(cluster: &Cluster) {
    let mut redis = TcpStream::connect(cluster.address(Member::Redis)).await.unwrap();
    for command in ["CONFIG SET rdbcompression no\r\n", "SAVE\r\n"] {
        redis.write_all(command.as_bytes()).await.unwrap();
        let mut answer = [0; 64];
        let length = redis.read(&mut answer).await.unwrap();
        assert!(answer[..length].starts_with(b"+OK"), "{}", String::from_utf8_lossy(&answer[..length]));
    }
}

/// Waits until Redis's file has a job in both queues.
async fn redis_has_jobs(cluster: &Cluster) {
    let wanted = ["tertulia:queue:{push}:job:", "tertulia:queue:{webhook}:job:"];
    eventually(&format!("Redis to have {wanted:?}"), async || {
        save_redis(cluster).await;
        let saved = fs::read(cluster.folder().join(REDIS_FILE)).unwrap();
        wanted.iter().all(|text| contains(&saved, text.as_bytes())).then_some(())
    })
    .await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn plaintext_of_encrypted_messages_never_reaches_the_wire_stores_redis_or_logs() {
    let (fcm, receiver) = (FakeFcm::start().await, Receiver::start().await);
    // Both receivers fail, so that notifications and webhooks stay in Redis, where the test searches them.
    fcm.behave(Behaviour::Unavailable);
    receiver.answer(HookResponse::Fail);
    let builder = Cluster::builder().nodes(2).workers(1).notifying_by(&fcm);
    let builder = builder.set("webhooks.url", receiver.url()).set("webhooks.secret", receiver.secret());
    let cluster = builder.start().await;
    cluster.login_with_phone("bea").await;
    let recorder = Recorder::before(cluster.address(Member::Router(1))).await;
    let url = format!("ws://{}/v1/ws", recorder.address);
    let ana = Phone::through(&cluster, "ana", "phone", url.clone()).await;
    let bea = Phone::through(&cluster, "bea", "phone", url).await;
    let (open, secret, edited) = ("canary-in-the-open-4711", "canary-in-the-dark-0815", "canary-in-the-dark-2342");
    let unseen = "canary-in-the-dark-5150";
    let conversation = ana.client.direct(bea.user());
    // A control: the same searches must find an unencrypted message, or they would prove nothing.
    ana.client.send_to(bea.user(), open).unwrap();
    eventually("the open one to be shown", async || (bea.texts(conversation).len() == 1).then_some(())).await;
    ana.client.set_encrypted_with(bea.user(), true).unwrap();
    let message = ana.client.send(conversation, secret).unwrap();
    let last = async |phone: &Phone, text: &str| {
        eventually(&format!("{text} to be shown"), async || {
            (phone.texts(conversation).pop()?.0.as_deref() == Some(text)).then_some(())
        })
        .await;
    };
    last(&ana, secret).await;
    last(&bea, secret).await;
    ana.client.create_backup().unwrap();
    ana.client.edit(message, edited).unwrap();
    last(&ana, edited).await;
    last(&bea, edited).await;
    // Bea goes offline, so the next message causes a notification.
    bea.client.close();
    ana.client.send(conversation, unseen).unwrap();
    last(&ana, unseen).await;
    eventually("an attempt to notify her", async || (fcm.attempts("bea") > 0).then_some(())).await;
    redis_has_jobs(&cluster).await;

    assert!(recorder.has_heard(open));
    assert!(recorder.has_heard("tertulia.megolm.v1"));
    let mut in_the_open = Vec::new();
    for store in 1..=2 {
        in_the_open.extend(tables_with(&cluster, store, open).await);
    }
    assert!(!in_the_open.is_empty());
    let mut found = Vec::new();
    files_with(cluster.folder(), open.as_bytes(), &mut found);
    assert!(found.iter().any(|file| file.contains("postgres")), "{found:?}");
    // Files and logs first: Postgres may write what it is asked for into its log.
    for member in cluster.members() {
        let log = cluster.log(member);
        assert!(!log.contains("canary-in-the-dark"), "{member}");
    }
    for text in [secret, edited, unseen] {
        let mut found = Vec::new();
        files_with(cluster.folder(), text.as_bytes(), &mut found);
        assert_eq!(found, Vec::<String>::new(), "{text}");
    }
    for text in [secret, edited, unseen] {
        assert!(!recorder.has_heard(text), "{text} went over the line");
        for store in 1..=2 {
            assert_eq!(tables_with(&cluster, store, text).await, Vec::<String>::new());
        }
    }
    cluster.assert_no_errors();
}
