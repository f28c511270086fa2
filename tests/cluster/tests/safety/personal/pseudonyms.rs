//! What others see after somebody has named an erased user's id.

use serde_json::{Value, json};
use tertulia_shard_map::UserId;
use tertulia_test_support::{Client, becomes, client::hello};
use tertulia_wire::client::{Command, Format, SendMessage};

use super::{
    ask,
    merge::{named, small},
    person::conversation,
};
use crate::messaging::cache::API_KEY;

const ERASED: &str = "carla@example.org";

#[tokio::test]
async fn naming_an_erased_user_does_not_show_their_id_to_others() {
    let cluster = &small().nodes(1).start().await;
    let (eve, sam, carla) = tokio::join!(named(cluster, "eve"), named(cluster, "sam"), named(cluster, ERASED));
    let history = format!("{}/messages", conversation(&carla.send_to(&sam, json!({ "content": "Hello" })).await));
    let to_sam = eve.send_to(&sam, json!({ "content": "Hi" })).await;
    cluster.ctl_ok(&["user", "erase", ERASED, "--yes"]);
    let pseudonym = json!(carla.login.user.pseudonym());
    let sender = async || sam.get(&history).await["events"][0]["sender_id"].take();
    becomes("the sender", pseudonym.clone(), sender).await;

    let (mention, block) = (format!("{}/messages", conversation(&to_sam)), format!("/v1/blocks/{ERASED}"));
    let mentioning = json!({ "temp_id": "mention", "content": "Where is she?", "mentions": [ERASED] });
    let requests = [
        (API_KEY, "GET", format!("/v1/app/users/{ERASED}"), None),
        (&carla.login.token, "GET", "/v1/profile".to_owned(), None),
        (&eve.login.token, "POST", mention.clone(), Some(mentioning)),
        (&eve.login.token, "PUT", block, None),
    ];
    for (token, method, path, body) in requests {
        ask(cluster, token, method, &path, body).await;
        assert_eq!(sender().await, pseudonym, "after {method} {path}");
    }
    let read_by_sam = sam.get(&mention).await.to_string();
    assert!(read_by_sam.contains("Where is she?") && !read_by_sam.contains(ERASED), "{read_by_sam}");

    // A reply repeats what its own command has named, whether or not that was ever a user.
    let mut socket = Client::connect(&cluster.ws_url(1), Format::Json).await;
    socket.hello(hello(&sam.login.token)).await;
    for (number, address) in [ERASED, "nobody@example.org"].into_iter().enumerate() {
        let data: Value = json!({ "to": "eve", "temp_id": number.to_string(), "content": "?", "mentions": [address] });
        let message: SendMessage = serde_json::from_value(data).unwrap();
        let (user, id) = (UserId::of_text(address).unwrap(), socket.begin(&Command::Send(message)).await);
        // From now on this process knows the text only if the reply has it.
        user.forget_text();
        socket.reply(id).await;
        assert_eq!(user.known_text().as_deref(), Some(address));
    }
    assert_eq!(sender().await, pseudonym);
    cluster.assert_no_errors();
}
