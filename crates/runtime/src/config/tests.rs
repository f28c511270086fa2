mod auth;
mod desk;
mod push_apps;
mod reference;
mod upgrade;
mod webhooks;

use std::path::Path;

use tertulia_shard_map::{NodeId, StoreId};

use super::*;

const REPOSITORY_FILE: &str = include_str!("../../../../cluster.toml");
const JOINING: &str = "[join]\nseeds = [\"node:7101\"]\nzone = \"a\"\n[redis]\nurl = \"redis://r\"\n";

const SMALLEST: &str = r#"[stores.1]
name = "a"
dsn = "host=127.0.0.1"
[nodes.1]
cluster_address = "127.0.0.1:7101"
admin_address = "127.0.0.1:7201"
home_store = 1
[redis]
url = "redis://127.0.0.1"
"#;

fn read(text: &str, variables: &[(&str, &str)], sets: &[&str]) -> Result<Config, ConfigError> {
    let variables = variables.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned()));
    let sets: Vec<String> = sets.iter().map(|set| (*set).to_owned()).collect();
    Config::read(text, Path::new("cluster.toml"), variables, &sets)
}

#[test]
fn fuzz_configuration() {
    // Drops the descriptions, and sets the defaults.
    let bare = |text: &str| {
        let lines = text.lines().filter(|line| !line.starts_with("# ") || line.starts_with("#  "));
        lines.map(|line| line.trim_start_matches('#')).collect::<Vec<_>>().join("\n")
    };
    tertulia_test_fuzz::run("configuration", [SMALLEST, REPOSITORY_FILE, JOINING].map(bare), |bytes| {
        // Drop the keys that name a file, so that fuzzing reads no files.
        let text: String = String::from_utf8_lossy(bytes)
            .split_inclusive('\n')
            .filter(|it| !it.replace("[profiles]", "").contains("file"))
            .collect();
        read(&text, &[], &[]).map_err(|error| error.to_string()).is_ok()
    });
}

fn refused(text: &str, variables: &[(&str, &str)], sets: &[&str]) -> String {
    let line = read(text, variables, sets).expect_err("this was accepted").to_string();
    assert!(!line.contains('\n'), "more than one line: {line}");
    line
}

#[test]
fn a_team_or_a_locked_name_never_comes_from_a_claim_that_users_write() {
    const KEYS: &str = "auth.issuers.a.public_key_file=a.pem";
    const NAME: &str = "auth.issuers.a.name_claim=user_metadata.name";
    assert!(read(SMALLEST, &[], &[KEYS, NAME]).is_ok());
    for set in ["profiles.users_edit=custom", "auth.issuers.a.team_claim=unsafe_metadata.team"] {
        assert!(refused(SMALLEST, &[], &[KEYS, NAME, set]).contains("users can write the claim"), "{set}");
    }
}

#[test]
fn a_team_claim_without_teams_is_refused() {
    let issuer = ["auth.issuers.a.public_key_file=a.pem", "auth.issuers.a.team_claim=team"];
    assert!(refused(SMALLEST, &[], &issuer).contains("conversations.teams is not set"));
    for teams in ["from_token", "off"] {
        assert!(read(SMALLEST, &[("TERTULIA__CONVERSATIONS__TEAMS", teams)], &issuer).is_ok(), "{teams}");
    }
}

#[test]
fn users_create_groups_only_if_they_open_direct_conversations_or_it_is_set() {
    let creates = |sets: &[&str]| read(SMALLEST, &[], sets).unwrap().conversations.lets_users_create_groups();
    let closed = "conversations.users_open_direct=false";
    assert!(creates(&[]) && !creates(&[closed]));
    assert!(creates(&[closed, "conversations.users_create_groups=true"]));
}

#[test]
fn a_copy_of_the_repositorys_file_pins_no_default() {
    let addresses = ["name", "dsn", "url", "home_store", "cluster_address", "admin_address", "client_address"];
    for line in REPOSITORY_FILE.lines().filter(|line| !line.is_empty() && !line.starts_with(['#', '['])) {
        assert!(addresses.iter().any(|key| line.starts_with(&format!("{key} = "))), "write it as `#{line}`");
    }
    assert_eq!(read(REPOSITORY_FILE, &[], &[]).unwrap().auth.dev_signing_key_file, None);
}

#[test]
fn a_seeds_only_configuration_is_valid_and_has_no_dev_signing_key() {
    assert_eq!(read(JOINING, &[], &[]).unwrap().auth.dev_signing_key_file, None);
}

#[test]
fn flags_win_over_variables_and_variables_over_the_file() {
    let variables = [("TERTULIA__NODE__POOL_SIZE", "7"), ("TERTULIA__STORES__1__NAME", "5"), ("PATH", "/bin")];
    let config =
        read(REPOSITORY_FILE, &variables, &["node.pool_size=9", "nodes.2.weight=0.5", "log.format=json"]).unwrap();
    assert_eq!(config.node.pool_size, 9);
    assert_eq!(config.stores[&StoreId::new(1)].name, "5");
    assert_eq!(config.nodes[&NodeId::new(2)].weight.as_f64(), 0.5);
    assert_eq!(config.log.format, LogFormat::Json);
    assert_eq!(read(REPOSITORY_FILE, &variables, &[]).unwrap().node.pool_size, 7);
}

#[test]
fn a_new_member_can_be_added_by_flags_alone() {
    let sets = ["nodes.9.cluster_address=127.0.0.1:9", "nodes.9.admin_address=127.0.0.1:9", "nodes.9.home_store=1"];
    assert_eq!(read(SMALLEST, &[], &sets).unwrap().nodes[&NodeId::new(9)].cluster_address.as_str(), "127.0.0.1:9");
}

#[test]
fn a_list_in_an_override_is_comma_separated() {
    let networks = |set: &str| read(SMALLEST, &[], &[set]).unwrap().router.trusted_proxies;
    assert_eq!(networks("router.trusted_proxies="), []);
    let two = ["10.0.0.0/8", "::1"].map(|text| Network::try_from(text.to_owned()).unwrap());
    assert_eq!(networks("router.trusted_proxies=10.0.0.0/8, ::1"), two);
    let in_file = read(&format!("{SMALLEST}[router]\ntrusted_proxies = ['10.0.0.0/8', '::1']"), &[], &[]).unwrap();
    assert_eq!(in_file.router.trusted_proxies, two);
    let found = refused(SMALLEST, &[], &["router.trusted_proxies=10.0.0.0/8,here"]);
    assert!(
        found.starts_with(
            "--set router.trusted_proxies=10.0.0.0/8,here: router.trusted_proxies: \"here\" is not a network"
        ),
        "{found}"
    );
}

#[test]
fn an_empty_override_takes_an_optional_key_away() {
    let text = format!("{SMALLEST}[auth]\ndev_signing_key_file = 'jwt.key.pem'");
    let config = read(&text, &[("TERTULIA__AUTH__DEV_SIGNING_KEY_FILE", "")], &[]).unwrap();
    assert_eq!(config.auth.dev_signing_key_file, None);
}

#[test]
fn relative_paths_are_relative_to_the_folder_of_the_file() {
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("cluster.toml");
    std::fs::write(&file, REPOSITORY_FILE).unwrap();
    let sets = ["tls.dir=/etc/tertulia", "redis.ca_file=redis.pem", "auth.issuers.a.keys.b.public_key_file=b.pem"]
        .map(str::to_owned);
    let config = Config::load(&file, [], &sets).unwrap();
    assert_eq!(config.redis.ca_file, Some(dir.path().join("redis.pem")));
    assert_eq!(config.cluster.data_dir, dir.path().join(".tertulia/data"));
    assert_eq!(config.auth.issuers["a"].keys["b"].public_key_file, Some(dir.path().join("b.pem")));
    assert_eq!(config.tls.dir, Path::new("/etc/tertulia"));
}

#[test]
fn a_missing_config_file_gives_an_error_with_its_path_and_cause() {
    let error = Config::load(Path::new("/nowhere/cluster.toml"), [], &[]).unwrap_err().to_string();
    assert!(error.starts_with("/nowhere/cluster.toml: cannot read the configuration: No such file"), "{error}");
}

#[test]
fn a_config_file_error_names_its_line_and_the_allowed_values() {
    let add = |text: &str| format!("{SMALLEST}{text}\n");
    let first_added = SMALLEST.lines().count() + 1;
    let cases = [
        (
            "[cluster]\nslotz = 1",
            1,
            "unknown key \"slotz\" in [cluster]; allowed: slots, data_dir, secrets_dir, level_max",
        ),
        (
            "[clutser]",
            0,
            "unknown key \"clutser\" in the file; allowed: cluster, tls, auth, desk, join, stores, nodes, routers, workers, redis, node, router, worker, limits, attachments, queue, push, webhooks, moderation, cache, reports, search, conversations, profiles, retention, log, metrics, monitor, traces",
        ),
        ("[cluster]\nslots = 3", 1, "cluster.slots: slots = 3 is not allowed: expected a power of two from 1 to 16384"),
        ("[node]\n\npool_size = 'four'", 2, "node.pool_size = \"four\" has the wrong type; expected a whole number"),
        ("[node]\npool_size = 4.5", 1, "node.pool_size = 4.5 has the wrong type; expected a whole number"),
        ("[node]\npool_size = -1", 1, "node.pool_size = -1 is not allowed; expected a whole number"),
        ("[node]\npool_size = 0", 1, "node.pool_size = 0 is not allowed; expected 1 to 256"),
        ("[node]\nraft_heartbeat_ms = 100", 1, "node.raft_election_min_ms = 150 is not allowed; expected 200 to 60000"),
        ("[log]\nformat = 'xml'", 1, "log.format = \"xml\" is not allowed; expected one of: auto, json, text"),
        (
            "[log]\nlevel = 'warning'",
            1,
            "log.level = \"warning\" is not allowed; expected one of off, error, warn, info, debug, trace, or directives such as info,tertulia_node=debug",
        ),
        ("[log]\nlevel = 1", 1, "log.level = 1 has the wrong type; expected a string"),
        ("log = 1", 0, "unknown key \"log\" in [redis]; allowed: url"),
        ("[stores.x]", 0, "stores = \"x\" is not allowed; expected an id from 1 to 4294967295"),
        (
            "[stores.2]\nname = 'a'\ndsn = ''",
            1,
            "stores.2.name = \"a\" is not allowed; expected a value different from stores.1.name",
        ),
        ("[stores.2]\nname = 'b'", 0, "missing key \"dsn\" in [stores.2]"),
        (
            "[stores.2]\nname = 'b'\ndsn = ''\nweight = 0",
            3,
            "stores.2.weight: 0 is not a weight: expected a number from 0.01 to 16",
        ),
        (
            "[routers.1]\nclient_address = 'nowhere'",
            1,
            "routers.1.client_address: \"nowhere\" is not an address: expected host:port with a port from 1 to 65535",
        ),
        (
            "[routers.1]\nclient_address = '127.0.0.1:7201'",
            1,
            "routers.1.client_address = \"127.0.0.1:7201\" is not allowed; expected a value different from nodes.1.admin_address",
        ),
        ("[node]\npool_size = ", 1, "not valid TOML: "),
        ("[node]\npool_size = 1\npool_size = 2", 2, "not valid TOML: duplicate key"),
    ];
    for (added, line, problem) in cases {
        let found = refused(&add(added), &[], &[]);
        // The error is about the election timeout, which the file does not set, so it names the section's line.
        let line = if added.contains("heartbeat") { first_added } else { first_added + line };
        let expected = format!("cluster.toml:{line}: {problem}");
        assert!(found.starts_with(&expected), "\nfound    {found}\nexpected {expected}");
    }
}

#[test]
fn a_file_without_a_store_or_a_node_is_refused() {
    assert_eq!(refused("", &[], &[]), "cluster.toml: missing key \"redis\" in the file");
    let no_nodes = SMALLEST.replace("[nodes.1]", "[routers.1]").replace("home_store = 1", "");
    assert!(refused(&no_nodes, &[], &[]).contains("unknown key"));
    assert_eq!(
        refused("[stores]\n[nodes]\n[redis]\nurl=''", &[], &[]),
        "cluster.toml:1: stores: not set; expected at least one section [stores.ID], or join.seeds (--join)"
    );
}

#[test]
fn a_home_store_must_exist() {
    let text = SMALLEST.replace("home_store = 1", "home_store = 2");
    assert_eq!(
        refused(&text, &[], &[]),
        "cluster.toml:7: nodes.1.home_store = 2 is not allowed; expected the id of a store: 1"
    );
}

#[test]
fn a_wrong_override_names_the_variable_or_the_flag() {
    let variable = "environment variable TERTULIA__CLUSTER__SLOTZ";
    assert_eq!(
        refused(SMALLEST, &[("TERTULIA__CLUSTER__SLOTZ", "1")], &[]),
        format!("{variable}: unknown key \"slotz\" in [cluster]; allowed: slots, data_dir, secrets_dir, level_max")
    );
    let cases = [
        ("node.pool_size=many", "node.pool_size = \"many\" has the wrong type; expected a whole number"),
        ("node.pool_size=0", "node.pool_size = 0 is not allowed; expected 1 to 256"),
        ("node.pool_size", "expected section.key=value"),
        ("redis.url.x=1", "redis.url is a key, not a section"),
        ("node=1", "node = \"1\" has the wrong type; expected a section"),
        ("traces.sample_percent=101", "traces.sample_percent = 101 is not allowed; expected 0 to 100"),
        (
            "traces.endpoint=collector:4318",
            "traces.endpoint = \"collector:4318\" is not allowed; expected an http or https URL without a query",
        ),
    ];
    for (flag, problem) in cases {
        assert_eq!(refused(SMALLEST, &[], &[flag]), format!("--set {flag}: {problem}"));
    }
}

#[test]
fn an_environment_variable_that_spells_a_config_key_with_single_underscores_is_refused() {
    let names = [
        ("TERTULIA_NODE_POOL_SIZE", "TERTULIA__NODE__POOL_SIZE"),
        ("TERTULIA_NODE__POOL_SIZE", "TERTULIA__NODE__POOL_SIZE"),
        ("TERTULIA_STORES__1__DSN", "TERTULIA__STORES__1__DSN"),
    ];
    for (name, right) in names {
        let problem = format!("environment variable {name}: expected two underscores between the parts: {right}");
        assert_eq!(refused(SMALLEST, &[(name, "8")], &[]), problem);
    }
    for name in
        ["TERTULIA_NODE_PORT", "TERTULIA_NODES_PORT", "TERTULIA_NODE_SERVICE_HOST", "TERTULIA_LINTS", "NODE_POOL_SIZE"]
    {
        assert!(read(SMALLEST, &[(name, "tcp://10.0.0.1:80")], &[]).is_ok(), "{name} is another's");
    }
}

#[test]
fn a_node_setting_under_nodes_is_rejected_with_a_hint_to_the_node_section() {
    let text = SMALLEST.replace("[nodes.1]", "[nodes]\npool_size = 4\n[nodes.1]");
    assert!(refused(&text, &[], &[]).contains("in [node]"), "{}", refused(&text, &[], &[]));
}

#[test]
fn a_vapid_key_requires_a_valid_contact() {
    const KEY: &str = "push.vapid_private_key_file=vapid.key.pem";
    for contact in
        [None, Some("mailto:webmaster@localhost"), Some("mailto:ops"), Some("ops@example.org"), Some("https://")]
    {
        let contact = contact.map(|contact| format!("push.vapid_contact={contact}"));
        let sets: Vec<&str> = [Some(KEY), contact.as_deref()].into_iter().flatten().collect();
        assert!(refused(SMALLEST, &[], &sets).contains("push.vapid_contact"), "{contact:?}");
    }
}

#[test]
fn an_api_key_needs_a_valid_name_and_a_hash_of_64_hex_digits() {
    let hash = "0123456789abcdef".repeat(4);
    let set = format!("auth.api_keys.back-end={hash}");
    let config = read(REPOSITORY_FILE, &[("TERTULIA__AUTH__API_KEYS__JOBS", &hash.to_uppercase())], &[&set]).unwrap();
    let keys: Vec<(&str, String)> =
        config.auth.api_keys.iter().map(|(name, key)| (name.as_str(), key.hash.to_string())).collect();
    assert_eq!(keys, [("back-end", hash.clone()), ("jobs", hash.clone())]);
    for wrong in ["", "0123", &hash.replace('0', "+"), &hash.replace('0', "g"), &format!("{hash}0")] {
        let error = refused(REPOSITORY_FILE, &[], &[&format!("auth.api_keys.a={wrong}")]);
        assert!(error.contains("64 hexadecimal digits"), "{error}");
    }
    let error = refused(REPOSITORY_FILE, &[], &[&format!("auth.api_keys.Back End={hash}")]);
    assert!(error.contains("expected a name of"), "{error}");
}

#[test]
fn the_minimum_client_version_is_configured_per_platform() {
    let variable = ("TERTULIA__ROUTER__MIN_CLIENT_VERSION__ANDROID", "3.0");
    let config = read(REPOSITORY_FILE, &[variable], &["router.min_client_version.ios=2.10.1"]).unwrap();
    let oldest: Vec<(&str, String)> =
        config.router.min_client_version.iter().map(|(name, version)| (name.as_str(), version.to_string())).collect();
    assert_eq!(oldest, [("android", "3".to_owned()), ("ios", "2.10.1".to_owned())]);
    for (wrong, want) in [("ios=new", "separated by dots"), ("iOS=2", "expected a lowercase platform name")] {
        let error = refused(REPOSITORY_FILE, &[], &[&format!("router.min_client_version.{wrong}")]);
        assert!(error.contains(want), "{error}");
    }
}

#[test]
fn debug_output_of_the_config_hides_secrets() {
    let config = read(SMALLEST, &[], &["stores.1.dsn=password=hunter2"]).unwrap();
    assert!(!format!("{config:?}").contains("hunter2"));
    assert_eq!(config.stores[&StoreId::new(1)].dsn.expose(), "password=hunter2");
}

#[test]
fn an_operator_token_is_long_and_is_not_shown() {
    let token = "0123456789abcdef";
    let config = read(SMALLEST, &[("TERTULIA__NODE__OPERATOR_TOKEN", token)], &[]).unwrap();
    assert_eq!(config.node.operator_token.as_ref().map(Secret::expose), Some(token));
    assert!(!format!("{config:?}").contains(token));
    for wrong in ["0123456789abcde", "0123456789 abcdef"] {
        let error = refused(SMALLEST, &[("TERTULIA__NODE__OPERATOR_TOKEN", wrong)], &[]);
        assert!(error.contains("node.operator_token") && !error.contains("0123"), "{error}");
    }
}

#[test]
fn attachments_need_a_bucket_and_keys_once_they_are_enabled() {
    let all = [
        "attachments.endpoint=https://s3.example.org",
        "attachments.bucket=files",
        "attachments.access_key_id=id",
        "attachments.secret_access_key=hunter2",
        "attachments.receipt_key=0123456789abcdef0123456789abcdef",
        "attachments.enabled=true",
    ];
    let config = read(REPOSITORY_FILE, &[], &all).unwrap();
    assert!(!format!("{config:?}").contains("hunter2") && !format!("{config:?}").contains("0123456789abcdef"));
    for left_out in 0..all.len() - 1 {
        let sets: Vec<&str> = all.iter().enumerate().filter(|(n, _)| *n != left_out).map(|(_, set)| *set).collect();
        let key = all[left_out].split('=').next().unwrap();
        let error = refused(REPOSITORY_FILE, &[], &sets);
        assert!(error.contains(key), "{key}: {error}");
    }
    let cases = [
        ("endpoint=s3.example.org", "expected an http or https URL"),
        ("bucket=My Files", "expected a name of 3 to 63"),
        ("cdn_base_url=ftp://x", "expected an http or https URL"),
        ("content_types=image/*,gif", "\"gif\" is not a media type"),
        ("server_side_encryption=DES", "expected one of: none, AES256"),
        ("url_style=host", "expected one of: path, virtual_host"),
        ("max_bytes=0", "expected 1 to"),
    ];
    for (set, want) in cases {
        let set = format!("attachments.{set}");
        let sets: Vec<&str> = all.into_iter().chain([set.as_str()]).collect();
        let error = refused(REPOSITORY_FILE, &[], &sets);
        assert!(error.contains(want), "{error}");
    }
}

#[test]
fn webhook_settings_require_a_url_a_secret_and_known_event_names() {
    const SECRET: &str = "webhooks.secret=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    const URL: &str = "webhooks.url=https://app.example/hooks";
    let config = read(SMALLEST, &[], &[URL, SECRET, "webhooks.events=user.first_seen"]).unwrap();
    let sent = WebhookEvent::DEFAULT.map(|event| config.has_webhook_for(event));
    assert_eq!(sent, WebhookEvent::DEFAULT.map(|event| event == WebhookEvent::UserFirstSeen));
    assert!(!format!("{config:?}").contains("MfKQ9"));
    assert!(
        !read(SMALLEST, &[], &[URL, SECRET]).unwrap().has_webhook_for(WebhookEvent::ReportCreated),
        "only if asked for"
    );
    let without = [vec![], vec![SECRET], vec![URL, SECRET, "queue.enabled=false"]];
    for sets in without {
        assert!(!read(SMALLEST, &[], &sets).unwrap().has_webhook_for(WebhookEvent::MessageCreated), "{sets:?}");
    }
    for (sets, problem) in [
        (vec![URL], "webhooks.secret: not set"),
        (vec![URL, "webhooks.secret=hunter2"], "invalid webhook secret"),
        (vec!["webhooks.url=ftp://app", SECRET], "webhooks.url: invalid value"),
        (vec!["webhooks.events=user.deleted"], "expected one of: message.created, user.first_seen, delivery.failed"),
        (vec![URL, SECRET, "webhooks.request_timeout_ms=25000"], "expected 100 to 20000"),
    ] {
        let found = refused(SMALLEST, &[], &sets);
        assert!(found.contains(problem), "{found}");
        assert!(!found.split(": webhooks").nth(1).unwrap_or_default().contains("hunter2"), "{found}");
    }
}
