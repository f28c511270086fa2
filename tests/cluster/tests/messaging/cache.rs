//! With the cache on, readers are answered as without it: while people write, edit, react and go, and whatever becomes of Redis.

use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_test_support::{
    Cluster, DEADLINE, Member,
    actor::{Actor, Transport},
    eventually, within,
};
use tertulia_wire::{
    ReactionChange,
    client::{
        Command, DeleteMessage, EditMessage, ErrorCode, Event, HistoryPage, HistoryQuery, MembersChange, ProfileQuery,
        ReactToMessage, Reply,
    },
};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

pub const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
pub const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";

async fn cluster(is_cached: bool) -> Cluster {
    Cluster::builder()
        .long_timeouts()
        .set("cache.enabled", is_cached)
        .set("limits.enabled", false)
        .set("auth.api_keys.test", API_KEY_HASH)
        .start()
        .await
}

/// Says a command to Redis; its answer, whatever it is.
async fn redis(cluster: &Cluster, arguments: &[&[u8]]) -> Vec<u8> {
    let mut stream = TcpStream::connect(cluster.address(Member::Redis)).await.expect("Redis listens");
    let mut request = format!("*{}\r\n", arguments.len()).into_bytes();
    for argument in arguments {
        request.extend(format!("${}\r\n", argument.len()).into_bytes());
        request.extend(*argument);
        request.extend(b"\r\n");
    }
    // Redis ends the connection after this one, and so the answer.
    request.extend(b"*1\r\n$4\r\nQUIT\r\n");
    stream.write_all(&request).await.expect("Redis reads");
    let mut answer = Vec::new();
    stream.read_to_end(&mut answer).await.expect("Redis answers");
    answer.truncate(answer.len() - b"+OK\r\n".len());
    answer
}

/// The one bulk string that an answer is; `None` where there is nothing.
fn bulk(answer: &[u8]) -> Option<Vec<u8>> {
    let end = answer.windows(2).position(|pair| pair == b"\r\n")?;
    let length: usize = std::str::from_utf8(&answer[1..end]).ok()?.parse().ok()?;
    answer.get(end + 2..end + 2 + length).map(<[u8]>::to_vec)
}

async fn keys(cluster: &Cluster, pattern: &str) -> Vec<String> {
    let answer = redis(cluster, &[b"KEYS", pattern.as_bytes()]).await;
    let text = String::from_utf8(answer).expect("keys are text");
    text.lines().filter(|line| line.starts_with("tertulia:")).map(ToOwned::to_owned).collect()
}

async fn page(
    actor: &mut Actor,
    conversation_id: ConversationId,
    before: Option<Seq>,
) -> Result<HistoryPage, ErrorCode> {
    let query = HistoryQuery { conversation_id, after_seq: None, before_seq: before, limit: Some(20) };
    match within("a page", DEADLINE, actor.call(Command::History(query))).await {
        Reply::HistoryPage(page) => Ok(page),
        Reply::Error(error) => Err(error.code),
        other => panic!("no page, but {other:?}"),
    }
}

/// The newest page, read twice, so that the second one may come from the cache.
async fn latest(actor: &mut Actor, conversation: ConversationId) -> Vec<Event> {
    let first = page(actor, conversation, None).await.expect("a member reads");
    assert_eq!(page(actor, conversation, None).await.expect("a member reads"), first);
    first.events
}

async fn names(actor: &mut Actor, users: &[UserId]) -> Vec<(UserId, Option<String>)> {
    let query = Command::Profiles(ProfileQuery { user_ids: users.to_vec() });
    match within("profiles", DEADLINE, actor.call(query)).await {
        Reply::Profiles(list) => {
            let mut names: Vec<_> = list.users.into_iter().map(|profile| (profile.user_id, profile.name)).collect();
            names.sort();
            names
        }
        other => panic!("no profiles, but {other:?}"),
    }
}

fn edit(event: &Event, temp_id: &str, content: &str) -> Command {
    Command::Edit(EditMessage::plain(event.conversation_id, event.id, temp_id.into(), content.into()))
}

fn delete(event: &Event, temp_id: &str) -> Command {
    let (conversation_id, message_id) = (event.conversation_id, event.id);
    Command::Delete(DeleteMessage::new(conversation_id, message_id, temp_id.into()))
}

fn react(event: &Event, temp_id: &str, change: ReactionChange) -> Command {
    let (conversation_id, message_id) = (event.conversation_id, event.id);
    Command::React(ReactToMessage::new(conversation_id, message_id, temp_id.into(), "👍".into(), change))
}

fn members(conversation_id: ConversationId, temp_id: &str, user: UserId) -> MembersChange {
    MembersChange::new(conversation_id, temp_id.into(), vec![user])
}

/// What all nodes together count.
async fn outcomes(cluster: &Cluster, kind: &str, outcome: &str) -> f64 {
    let mut sum = 0.0;
    for node in 1..=3 {
        let answer = cluster.get(Member::Node(node), "/metrics").await.expect("the node answers");
        let sample = |line: &&str| {
            line.starts_with("tertulia_node_cache_requests_total{")
                && line.contains(&format!("kind=\"{kind}\""))
                && line.contains(&format!("outcome=\"{outcome}\""))
        };
        let values = answer.body.lines().filter(sample).filter_map(|line| line.rsplit(' ').next()?.parse::<f64>().ok());
        sum += values.sum::<f64>();
    }
    sum
}

/// Three people in a group, one of whom joined late.
struct Stage {
    cluster: Cluster,
    ana: Actor,
    bea: Actor,
    caro: Actor,
    group: ConversationId,
    sent: u32,
}

impl Stage {
    async fn open(is_cached: bool) -> Self {
        let cluster = cluster(is_cached).await;
        let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
        let bea = Actor::connect(&cluster, 2, "bea", Transport::NativeMessagePack).await;
        let caro = Actor::connect(&cluster, 1, "caro", Transport::NativeJson).await;
        let group = ana.create("group", "we", &[bea.user()]).await.conversation_id;
        let mut stage = Self { cluster, ana, bea, caro, group, sent: 0 };
        for _ in 0..3 {
            stage.say().await;
        }
        let (group, caro) = (stage.group, stage.caro.user());
        stage.ana.make(Command::AddMembers(members(group, "caro joins", caro))).await;
        for _ in 0..3 {
            stage.say().await;
        }
        stage
    }

    async fn say(&mut self) -> Event {
        self.sent += 1;
        self.ana.send_in(self.group, &format!("m{}", self.sent), &format!("message {}", self.sent)).await
    }

    /// All three see the same, each their own part, and it ends with this event.
    async fn all_see(&mut self, last: &Event) -> [Vec<Event>; 3] {
        let group = self.group;
        let seen = [
            latest(&mut self.ana, group).await,
            latest(&mut self.bea, group).await,
            latest(&mut self.caro, group).await,
        ];
        for events in &seen {
            assert_eq!(events.last().map(|event| event.id), Some(last.id));
        }
        assert_eq!(seen[0].len(), seen[1].len());
        let joined = seen[2].first().expect("there are some").seq;
        assert!(joined.get() > 1, "who joined late sees nothing from before");
        let from_there = seen[0].iter().filter(|event| event.seq >= joined);
        assert!(from_there.map(|event| event.id).eq(seen[2].iter().map(|event| event.id)));
        seen
    }
}

fn find<'a>(events: &'a [Event], event: &Event) -> &'a Event {
    events.iter().find(|it| it.id == event.id).expect("it is on the page")
}

#[tokio::test]
async fn edits_deletions_and_reactions_show_at_once_with_the_cache_and_without() {
    for is_cached in [true, false] {
        let mut stage = Stage::open(is_cached).await;
        let first = stage.say().await;
        let second = stage.say().await;
        stage.all_see(&second).await;

        let edited = stage.ana.make(edit(&first, "edit", "better")).await;
        for events in stage.all_see(&edited).await {
            assert_eq!(find(&events, &first).content.as_deref(), Some("better"));
        }
        let reacted = stage.bea.make(react(&second, "like", ReactionChange::Add)).await;
        let seen = stage.all_see(&reacted).await;
        for (events, is_own) in seen.iter().zip([false, true, false]) {
            let reactions = &find(events, &second).reactions;
            assert_eq!(reactions.iter().map(|it| (it.count, it.mine)).collect::<Vec<_>>(), [(1, is_own)]);
        }
        let reacted = stage.bea.make(react(&second, "unlike", ReactionChange::Remove)).await;
        for events in stage.all_see(&reacted).await {
            assert!(find(&events, &second).reactions.is_empty());
        }
        let deleted = stage.ana.make(delete(&first, "delete")).await;
        for events in stage.all_see(&deleted).await {
            assert_eq!(find(&events, &first).content, None);
        }
        // A Redis that was slow once is left alone for a moment.
        eventually("the cache to be used, or not", async || {
            latest(&mut stage.ana, stage.group).await;
            let hits = outcomes(&stage.cluster, "page", "hit").await;
            let kept = keys(&stage.cluster, "tertulia:page:*").await.len();
            ((hits > 0.0, kept > 0) == (is_cached, is_cached)).then_some(())
        })
        .await;
        stage.cluster.assert_no_errors();
    }
}

#[tokio::test]
async fn redis_never_holds_readable_text_of_a_cached_page() {
    let mut stage = Stage::open(true).await;
    let message = stage.ana.send_in(stage.group, "secret", "the key is under the mat").await;
    let key = format!("tertulia:page:{}:latest:20", stage.group);
    let cached = eventually("the page to be cached", async || {
        latest(&mut stage.bea, stage.group).await;
        bulk(&redis(&stage.cluster, &[b"GET", key.as_bytes()]).await)
    })
    .await;
    assert!(!String::from_utf8_lossy(&cached).contains(message.content.as_deref().expect("it has text")));
}

#[tokio::test]
async fn a_removed_member_cannot_read_a_cached_history_page() {
    let mut stage = Stage::open(true).await;
    let last = stage.say().await;
    stage.all_see(&last).await;
    let (group, bea, caro) = (stage.group, stage.bea.user(), stage.caro.user());
    let removed = stage.ana.make(Command::RemoveMembers(members(group, "bea goes", bea))).await;
    assert_eq!(latest(&mut stage.ana, group).await.last().map(|event| event.id), Some(removed.id));
    assert_eq!(page(&mut stage.bea, group, None).await, Err(ErrorCode::NotFound));
    let stranger = &mut Actor::connect(&stage.cluster, 2, "dora", Transport::NativeJson).await;
    assert_eq!(page(stranger, group, None).await, Err(ErrorCode::NotFound));

    // Who comes back sees what is said from then on.
    let back = stage.ana.make(Command::AddMembers(members(group, "bea is back", bea))).await;
    assert_eq!(latest(&mut stage.ana, group).await.last().map(|event| event.id), Some(back.id));
    assert_eq!(latest(&mut stage.bea, group).await.iter().map(|event| event.id).collect::<Vec<_>>(), [back.id]);
    let gone = stage.ana.make(Command::RemoveMembers(members(group, "caro goes", caro))).await;
    stage.say().await;
    latest(&mut stage.ana, group).await;
    assert_eq!(page(&mut stage.caro, group, None).await, Err(ErrorCode::NotFound));
    assert_eq!(page(&mut stage.caro, group, Some(gone.seq)).await, Err(ErrorCode::NotFound));
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn corrupt_or_stale_cached_pages_do_not_affect_responses() {
    let mut stage = Stage::open(true).await;
    let last = stage.say().await;
    let expected = stage.all_see(&last).await;
    let other = stage.ana.create("other", "between us", &[stage.bea.user()]).await;
    let name = |conversation| format!("tertulia:page:{conversation}:latest:20");
    let ours = name(stage.group);
    // Read until the page is cached, because a write to Redis can time out.
    let get = async |stage: &mut Stage, conversation| {
        eventually("the page to be cached", async || {
            latest(&mut stage.bea, conversation).await;
            let found = redis(&stage.cluster, &[b"GET", name(conversation).as_bytes()]).await;
            bulk(&found).filter(|value| !value.is_empty())
        })
        .await
    };
    let group = stage.group;
    let old = get(&mut stage, group).await;
    let of_another = get(&mut stage, other.conversation_id).await;
    let mut spoilt = old.clone();
    *spoilt.last_mut().expect("it is not empty") ^= 1;
    let lies: [&[u8]; 6] = [b"garbage", &of_another, &spoilt, &old[..old.len() / 2], &[2; 13], &vec![b'x'; 1 << 20]];
    for lie in lies {
        let before = outcomes(&stage.cluster, "page", "invalid").await;
        // Retry: if Redis timed out, the node never saw the false entry, and may have overwritten it.
        eventually("the lie to be found out", async || {
            redis(&stage.cluster, &[b"SET", ours.as_bytes(), lie]).await;
            assert_eq!(stage.all_see(&last).await, expected);
            (outcomes(&stage.cluster, "page", "invalid").await > before).then_some(())
        })
        .await;
        // If overwriting the false entry timed out, the next read does it.
        eventually("the lie to be overwritten", async || {
            assert_eq!(stage.all_see(&last).await, expected);
            (get(&mut stage, group).await != lie).then_some(())
        })
        .await;
    }
    redis(&stage.cluster, &[b"DEL", ours.as_bytes()]).await;
    redis(&stage.cluster, &[b"LPUSH", ours.as_bytes(), b"a list"]).await;
    assert_eq!(stage.all_see(&last).await, expected);

    // An old page, put back after each message.
    for _ in 0..3 {
        let last = stage.say().await;
        redis(&stage.cluster, &[b"SET", ours.as_bytes(), &old]).await;
        stage.all_see(&last).await;
    }
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn reads_go_on_while_redis_is_flushed_full_paused_and_dead() {
    let mut stage = Stage::open(true).await;
    let last = stage.say().await;
    let expected = stage.all_see(&last).await;
    stage.cluster.flush_redis().await.expect("Redis forgets");
    assert_eq!(stage.all_see(&last).await, expected);

    // Full: it takes nothing more.
    redis(&stage.cluster, &[b"CONFIG", b"SET", b"maxmemory", b"1"]).await;
    let last = stage.say().await;
    stage.all_see(&last).await;
    redis(&stage.cluster, &[b"CONFIG", b"SET", b"maxmemory", b"0"]).await;

    stage.cluster.pause(Member::Redis);
    for _ in 0..3 {
        let last = stage.say().await;
        stage.all_see(&last).await;
    }
    let ana = stage.ana.user();
    assert_eq!(names(&mut stage.bea, &[ana]).await.len(), 1);
    stage.cluster.resume(Member::Redis);

    stage.cluster.kill(Member::Redis);
    let last = stage.say().await;
    stage.all_see(&last).await;
    assert!(outcomes(&stage.cluster, "page", "skipped").await > 0.0);

    // And afterwards the cache is used again.
    stage.cluster.start(Member::Redis);
    stage.cluster.wait_ready(Member::Redis).await;
    let before = outcomes(&stage.cluster, "page", "hit").await;
    eventually("hits", async || {
        stage.all_see(&last).await;
        (outcomes(&stage.cluster, "page", "hit").await > before).then_some(())
    })
    .await;
    stage.cluster.assert_no_errors();
}
