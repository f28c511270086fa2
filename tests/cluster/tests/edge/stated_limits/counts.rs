//! Limits on how much there may be of something. Each is filled by all ways in by turns, and then refuses on each of them.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tertulia_test_limits::{CASES, Request, Way, new_id, text, users};
use tertulia_test_support::{Login, Member, eventually};
use tertulia_wire::{limits::*, sanctions::SANCTIONS_MAX};

use super::{
    fields::{settle, stored},
    stage::{PLAIN, Person, Stage, refusal},
};

/// These grow by one request at a time, so far above a limit is many attempts.
const ATTEMPTS: usize = 25;
const PUT_DEVICE: &str = "PUT /v1/keys/devices/{device_id}";

pub async fn play(stage: &Stage, nearly_full: Person) {
    tokio::join!(
        members(stage, nearly_full),
        bans(stage),
        reactions(stage),
        settings(stage),
        of_a_user(stage),
        presence(stage),
        keys(stage),
        device_queue(stage),
        push_devices(stage),
    );
}

/// Expects that `count` requests are accepted.
async fn fill(stage: &Stage, login: &Login, count: usize, mut next: impl FnMut() -> Request) {
    let mut callers = Vec::new();
    for number in 0..count {
        let request = next();
        if callers.is_empty() {
            callers = stage.callers(PLAIN, request.kind, login);
        }
        let turn = number % callers.len();
        let answer = callers[turn].call(&request).await.unwrap();
        stage.expect(&format!("{} {} of {count}", request.kind, number + 1), &answer, "accepted");
    }
}

/// Expects that all further ones are refused, and change nothing.
async fn is_full(stage: &Stage, limit: &'static str, person: &Person, mut next: impl FnMut() -> Request) {
    settle(stage, person).await;
    let before = stored(stage, person).await;
    let mut callers = stage.callers(PLAIN, next().kind, &person.login);
    for turn in (0..callers.len()).cycle().take(ATTEMPTS) {
        let (way, answer) = (callers[turn].way, callers[turn].call(&next()).await.unwrap());
        stage.expect(&format!("{way:?}, above {limit}"), &answer, &refusal(way, 409, "limit_reached"));
    }
    let after = stored(stage, person).await;
    stage.require(after == before, || format!("above {limit}, something was stored: {after:?}"));
    stage.tries(limit);
}

/// A large group with room for one more. Adding so many would take minutes, so the store is told the count, and the node reads it anew.
pub async fn nearly_full_group(stage: &Stage) -> Person {
    let (person, cluster) = (stage.person().await, &stage.cluster);
    stage.ask(&person.login, &person.scene.request("conversation:add").with("user_ids", users(500))).await;
    cluster.kill(Member::Node(1));
    let grow = format!("UPDATE conversation SET members = {} WHERE large", GROUP_MEMBERS_MAX - 1);
    assert_eq!(cluster.sql(1).await.execute(&grow, &[]).await.unwrap(), 1);
    cluster.restart(Member::Node(1)).await;
    eventually("all slots to be served", async || (cluster.slots_serving(1).await == 2.0).then_some(())).await;
    person
}

async fn members(stage: &Stage, person: Person) {
    let add = || person.scene.request("conversation:add");
    fill(stage, &person.login, 1, add).await;
    is_full(stage, "GROUP_MEMBERS_MAX", &person, add).await;
}

async fn bans(stage: &Stage) {
    let person = stage.person().await;
    let ban = || person.scene.request("conversation:ban");
    let many = || ban().with("user_ids", Value::from_iter((0..GROUP_CHANGE_USERS_MAX).map(|_| new_id())));
    fill(stage, &person.login, BANS_MAX / GROUP_CHANGE_USERS_MAX, many).await;
    is_full(stage, "BANS_MAX", &person, ban).await;
}

async fn reactions(stage: &Stage) {
    let (person, each) = (stage.person().await, REACTIONS_PER_USER_MAX as usize);
    let mut others = Vec::new();
    for _ in 0..REACTIONS_PER_MESSAGE_MAX / REACTIONS_PER_USER_MAX {
        others.push(stage.login().await);
    }
    let ids: Vec<String> = others.iter().map(|other| other.user.to_string()).collect();
    stage.ask(&person.login, &person.scene.request("conversation:add").with("user_ids", ids)).await;
    // One that they all may read.
    let message = stage.ask(&person.login, &person.scene.request("dm:send")).await["message"]["id"].take();
    let react = || person.scene.request("dm:react").with("message_id", message.clone());

    fill(stage, &person.login, each, react).await;
    is_full(stage, "REACTIONS_PER_USER_MAX", &person, react).await;
    let last = Person { login: others.pop().unwrap(), scene: person.scene.clone() };
    for other in &others {
        fill(stage, other, each, react).await;
    }
    // The reads of what is stored include a device's queue.
    stage.ask(&last.login, &last.scene.request(PUT_DEVICE).with("device_id", &*last.scene.device)).await;
    is_full(stage, "REACTIONS_PER_MESSAGE_MAX", &last, react).await;
}

async fn settings(stage: &Stage) {
    let person = stage.person().await;
    let Person { login, scene } = &person;
    let invite = || scene.request_with("conversation:update", "change.invite");
    fill(stage, login, INVITATIONS_MAX, invite).await;
    is_full(stage, "INVITATIONS_MAX", &person, invite).await;

    let mut messages = Vec::new();
    for _ in 0..PINS_MAX {
        messages.push(stage.ask(login, &scene.request("dm:send")).await["message"]["id"].take());
    }
    let pin = |message: Value| scene.request("conversation:update").with("change.pin", message);
    fill(stage, login, PINS_MAX, || pin(messages.pop().unwrap())).await;
    is_full(stage, "PINS_MAX", &person, || pin(scene.message.clone())).await;
}

async fn of_a_user(stage: &Stage) {
    let limits = [
        ("SCHEDULED_MAX", "schedule:set", SCHEDULED_MAX as usize),
        // A scene begins with a report and a device.
        ("REPORTS_OPEN_MAX", "report:create", REPORTS_OPEN_MAX as usize - 1),
        ("KEY_DEVICES_MAX", PUT_DEVICE, KEY_DEVICES_MAX - 1),
        ("SANCTIONS_MAX", "POST /v1/app/users/{user_id}/sanctions", SANCTIONS_MAX),
    ];
    for (limit, kind, room) in limits {
        let person = stage.person().await;
        fill(stage, &person.login, room, || person.scene.request(kind)).await;
        is_full(stage, limit, &person, || person.scene.request(kind)).await;
    }
}

async fn presence(stage: &Stage) {
    let Person { login, scene } = stage.person().await;
    let subscribe = || scene.request("presence:subscribe");
    for way in Way::SOCKETS {
        let mut caller = stage.caller(PLAIN, way, &login);
        let answer = caller.call(&subscribe().with("user_ids", users(PRESENCE_USERS_MAX))).await.unwrap();
        stage.expect(&format!("{way:?}, all presence subscriptions"), &answer, "accepted");
        for more in [1, PRESENCE_USERS_MAX] {
            let others: Vec<String> = (0..more).map(|_| new_id()).collect();
            let answer = caller.call(&subscribe().with("user_ids", others)).await.unwrap();
            stage.expect(&format!("{way:?}, {more} presence subscriptions more"), &answer, "limit_reached");
        }
    }
}

async fn keys(stage: &Stage) {
    let person = stage.person().await;
    let Person { login, scene } = &person;
    let one_key = || {
        let put = scene.request_with(PUT_DEVICE, "one_time_keys").with("device_id", &*scene.device);
        put.with("one_time_keys.0.key_id", new_id())
    };
    fill(stage, login, ONE_TIME_KEYS_MAX, one_key).await;
    is_full(stage, "ONE_TIME_KEYS_MAX", &person, one_key).await;

    // Removed devices, with room for one more. Only the store counts them.
    let removed = format!(
        "INSERT INTO key_device (slot, user_id, device_id, state, identity_key, signing_key, signature, one_time_ids, one_time_keys, \
             one_time_signatures, given_ids, newest_position, acknowledged) \
         SELECT slot, user_id, gen_random_uuid(), 2, '', '', '', '{{}}', '{{}}', '{{}}', '{{}}', 0, 0 \
         FROM key_device, generate_series(1, {}) WHERE user_id = '{:032x}'",
        KEY_DEVICES_EVER_MAX - 2,
        login.user.to_u128(),
    );
    stage.cluster.sql(1).await.batch_execute(&removed).await.unwrap();
    fill(stage, login, 1, || scene.request(PUT_DEVICE)).await;
    is_full(stage, "KEY_DEVICES_EVER_MAX", &person, || scene.request(PUT_DEVICE)).await;
}

async fn device_queue(stage: &Stage) {
    let Person { scene, .. } = stage.person().await;
    let case = CASES.iter().find(|case| case.limit == "DEVICE_MESSAGES_MAX").unwrap();
    let send = async |sender: &Login, count: usize, wanted: &str| {
        for sent in (0..count).step_by(case.value) {
            let results =
                stage.ask(sender, &case.request(&scene, case.value.min(count - sent))).await["results"].take();
            let all: BTreeSet<_> = results.as_array().unwrap().iter().map(|it| it["status"].as_str()).collect();
            stage.require(all == [Some(wanted)].into(), || format!("device messages: not {wanted}, but {all:?}"));
        }
    };
    for _ in 0..DEVICE_QUEUE_MAX / DEVICE_QUEUE_OF_ONE_MAX {
        let sender = stage.login().await;
        send(&sender, DEVICE_QUEUE_OF_ONE_MAX, "ok").await;
        send(&sender, 1 + ATTEMPTS, "limit_reached").await;
    }
    send(&stage.login().await, 1 + ATTEMPTS, "limit_reached").await;
    stage.tries("DEVICE_QUEUE_OF_ONE_MAX");
    stage.tries("DEVICE_QUEUE_MAX");
}

/// The one limit that makes room instead of refusing.
async fn push_devices(stage: &Stage) {
    let Person { login, scene } = stage.person().await;
    for more in [DEVICES_MAX, 1, ATTEMPTS] {
        let version = text(16);
        fill(stage, &login, more, || scene.request("POST /v1/devices/register").with("app_version", &*version)).await;
        let devices = stage.ask(&login, &Request::new("GET /v1/devices", json!({}))).await["devices"].take();
        let devices = devices.as_array().unwrap();
        let new = devices.iter().filter(|device| device["app_version"] == version).count();
        let is_right = (devices.len(), new) == (DEVICES_MAX, more.min(DEVICES_MAX));
        stage.require(is_right, || format!("after {more} more, {new} of {} push devices are new", devices.len()));
    }
    stage.tries("DEVICES_MAX");
}
