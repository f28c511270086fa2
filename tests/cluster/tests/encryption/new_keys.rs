//! The Rust client keeps a new recovery key until the user has saved it.

use std::net::SocketAddr;

use tertulia_client::{DeviceRemoval, DeviceState};
use tertulia_test_support::{DEADLINE, Member, becomes, eventually};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpListener, TcpStream},
};

use super::{
    messages::{Phone, contains},
    recovery::cluster,
};

/// Starts a proxy that closes a connection in place of the response to a new backup header. Returns its WebSocket URL.
async fn losing_responses(router: SocketAddr) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("ws://{}/v1/ws", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((phone, _)) = listener.accept().await {
            tokio::spawn(relay(phone, TcpStream::connect(router).await.unwrap()));
        }
    });
    url
}

async fn relay(mut phone: TcpStream, mut router: TcpStream) -> std::io::Result<()> {
    let (mut up, mut down, mut is_lost) = (vec![0; 16 * 1024], vec![0; 16 * 1024], false);
    loop {
        tokio::select! {
            length = phone.read(&mut up) => match &up[..length?] {
                [] => return Ok(()),
                bytes => {
                    is_lost |= contains(bytes, b"PUT /v1/keys/backup ");
                    router.write_all(bytes).await?;
                }
            },
            length = router.read(&mut down) => match &down[..length?] {
                bytes if bytes.is_empty() || is_lost => return Ok(()),
                bytes => phone.write_all(bytes).await?,
            },
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_recovery_key_outlasts_a_restart_until_it_is_confirmed_or_replaced() {
    let cluster = cluster().await;
    let carl = Phone::new(&cluster, "carl", "phone").await;
    carl.client.create_backup().unwrap();
    assert_eq!(carl.client.unconfirmed_recovery_key().unwrap(), None, "released programs never confirm");
    let [earlier, key] = [(); 2].map(|()| carl.client.create_recovery_key().unwrap());
    carl.client.confirm_recovery_key(&earlier).unwrap();
    carl.client.close();
    let carl = Phone::new(&cluster, "carl", "phone").await;
    assert_eq!(carl.client.unconfirmed_recovery_key().unwrap().as_ref(), Some(&key));
    carl.client.confirm_recovery_key(&key).unwrap();
    assert_eq!(carl.client.unconfirmed_recovery_key().unwrap(), None);

    let key = eventually("a connection", async || carl.client.create_recovery_key().ok()).await;
    let tablet = Phone::new(&cluster, "carl", "tablet").await;
    tablet.client.restore_backup(&key.to_string()).unwrap();
    tablet.client.create_backup().unwrap();
    becomes("the replaced key to be erased", None, async || carl.client.unconfirmed_recovery_key().unwrap()).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_removal_fails_if_its_pause_is_not_confirmed_but_the_keys_are_gone() {
    let cluster = cluster().await;
    let url = losing_responses(cluster.address(Member::Router(1))).await;
    let carl = Phone::through(&cluster, "carl", "phone", url).await;
    let stolen = Phone::new(&cluster, "carl", "laptop").await;
    stolen.client.create_backup().unwrap();
    let stolen = stolen.client.device_id();
    assert!(carl.client.remove_device(stolen).is_err());
    let devices = carl.client.devices(carl.user()).unwrap();
    assert!(devices.iter().all(|it| it.address.device != stolen || it.state == DeviceState::Gone), "{devices:?}");
    carl.client.close();
    let carl = Phone::new(&cluster, "carl", "phone").await;
    eventually("the connection", async || carl.client.has_backup().ok()).await;
    assert_eq!(carl.client.remove_device(stolen).unwrap(), DeviceRemoval::RefreshPasses);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn repeating_a_finished_removal_does_not_pause_the_new_backup() {
    let cluster = cluster().await;
    let (carl, stolen) = (Phone::new(&cluster, "carl", "phone").await, Phone::new(&cluster, "carl", "laptop").await);
    carl.client.create_backup().unwrap();
    let first = carl.client.remove_device(stolen.client.device_id()).unwrap();
    carl.client.create_backup().unwrap();
    assert_eq!(carl.client.remove_device(stolen.client.device_id()).unwrap(), first);
    assert!(!carl.client.is_backup_paused().unwrap());
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_unconfirmed_key_of_a_paused_backup_is_not_shown_and_no_key_counts_as_backed_up() {
    let cluster = cluster().await;
    let (carl, stolen) = (Phone::new(&cluster, "carl", "phone").await, Phone::new(&cluster, "carl", "laptop").await);
    let chat = carl.client.set_encrypted_with(carl.user(), true).unwrap();
    carl.client.send_to(carl.user(), "before").unwrap();
    stolen.shows(chat, &["before"]).await;
    let key = carl.client.create_recovery_key().unwrap();
    carl.client.remove_device(stolen.client.device_id()).unwrap();
    assert_eq!(carl.client.unconfirmed_recovery_key().unwrap(), None);
    assert_eq!(carl.client.finish_backup(DEADLINE).unwrap(), 1);
    carl.client.confirm_recovery_key(&key).unwrap();
    assert_eq!(carl.client.finish_backup(DEADLINE).unwrap(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_first_or_later_key_whose_response_is_lost_is_used_and_shown() {
    let cluster = cluster().await;
    let url = losing_responses(cluster.address(Member::Router(1))).await;
    let carl = Phone::through(&cluster, "carl", "phone", url).await;
    let chat = carl.client.set_encrypted_with(carl.user(), true).unwrap();
    carl.client.send_to(carl.user(), "before").unwrap();
    carl.shows(chat, &["before"]).await;
    for device in ["second", "third"] {
        assert!(carl.client.create_recovery_key().is_err());
        let key = eventually("the key", async || carl.client.unconfirmed_recovery_key().unwrap()).await;
        carl.client.confirm_recovery_key(&key).unwrap();
        assert_eq!(carl.client.backup_replacement().unwrap(), None);
        assert_eq!(carl.client.finish_backup(DEADLINE).unwrap(), 0);
        let next = Phone::new(&cluster, "carl", device).await;
        next.client.restore_backup(&key.to_string()).unwrap();
        assert_ne!(next.client.not_in_backup().unwrap(), None, "it is the current key");
        next.shows(chat, &["before"]).await;
        next.client.close();
    }
}
