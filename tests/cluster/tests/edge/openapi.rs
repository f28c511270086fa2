//! The OpenAPI document is true: schemathesis, which makes requests of it, fitting ones and others, finds nothing to say
//! against the answers of a real cluster. `scripts/test` installs it.

use std::{fs, path::PathBuf, process::Stdio, time::Duration};

use tertulia_test_support::{
    Cluster, Member,
    actor::{Actor, Transport},
    within,
};

const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
const KEY_DEVICE: &str = "01K8ZN2B9P5YJ2W8D0H7G4C1FE";
/// How long schemathesis makes requests, in seconds; starting and reporting come on top. Each operation has its share of that time. Where a
/// busy machine leaves some without, it gets longer.
const REQUESTS_SECONDS: [u32; 3] = [17, 40, 240];
/// Holds a document against the schema of OpenAPI 3.1 itself.
const VALIDATE: &str = "import json, sys, urllib.request
from schemathesis.specs.openapi.definitions import OPENAPI_31_VALIDATOR
document = json.load(urllib.request.urlopen(sys.argv[1]))
errors = [f'{error.instance_path}: {error.message}' for error in OPENAPI_31_VALIDATOR.iter_errors(document)]
sys.exit('\\n'.join(errors[:20]) or 0)";
const LIMIT: Duration = Duration::from_secs(400);

#[tokio::test]
async fn schemathesis_finds_no_violation_of_the_openapi_document() {
    let root = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..");
    let cluster = Cluster::builder()
        .long_timeouts()
        .set("search.people", true)
        .set("auth.api_keys.test", API_KEY_HASH)
        .start()
        .await;
    // Create real data, because the ids that schemathesis makes up do not exist.
    let mut ana = Actor::connect(&cluster, 1, "ana", Transport::NativeJson).await;
    let bea = Actor::connect(&cluster, 1, "bea", Transport::NativeJson).await;
    let direct = ana.send(bea.user(), "direct", "hello").await;
    let group = ana.create("group", "we", &[bea.user()]).await;
    let caro = Actor::connect(&cluster, 2, "caro", Transport::NativeJson).await;
    let spare = ana.create("spare", "they", &[bea.user(), caro.user()]).await;
    let message = ana.send_in(group.conversation_id, "message", "hello, all").await;

    let address = cluster.address(Member::Router(1));
    let config = root.join("tests/rest/schemathesis.toml");
    let mut config = fs::read_to_string(config).expect("the configuration is in the repository");
    let login = cluster.login("ana").await;
    let device = format!("/v1/keys/devices/{KEY_DEVICE}");
    let keys = r#"{"identity_key": "i", "signing_key": "s", "signature": "x"}"#;
    let put = cluster.ask_as(&login.token, Member::Router(1), "PUT", &device, Some(keys)).await.expect("an answer");
    assert_eq!(put.status, 200, "{}", put.body);
    let values = [
        ("TOKEN", login.token),
        ("LEAVING_TOKEN", cluster.token("dani").await),
        ("API_KEY", API_KEY.to_owned()),
        ("DIRECT", direct.conversation_id.to_string()),
        ("GROUP", group.conversation_id.to_string()),
        ("MESSAGE", message.id.to_string()),
        ("USER", bea.user().to_string()),
        ("SPARE_GROUP", spare.conversation_id.to_string()),
        ("SPARE_USER", caro.user().to_string()),
        ("KEY_DEVICE", KEY_DEVICE.to_owned()),
    ];
    for (name, value) in values {
        config = config.replace(&format!("${{{name}}}"), &value);
    }
    let file = cluster.folder().join("schemathesis.toml");
    fs::write(&file, config).expect("a file can be written");
    let document = format!("http://{address}/v1/openapi.json");
    let python = root.join("target/schemathesis/venv/bin/python");
    let validating = tokio::process::Command::new(python).args(["-c", VALIDATE, &document]).output().await;
    let validated = validating.expect("scripts/test installs it");
    assert!(validated.status.success(), "{}", String::from_utf8_lossy(&validated.stderr));

    let mut said = String::new();
    for seconds in REQUESTS_SECONDS {
        let mut command = tokio::process::Command::new(root.join("target/schemathesis/venv/bin/schemathesis"));
        command.arg("--config-file").arg(&file).args(["run", &document, "--checks", "all", "--no-color"]);
        command.args(["--max-time", &seconds.to_string()]);
        // It keeps examples in the folder that it runs in.
        command.current_dir(cluster.folder()).stdin(Stdio::null()).kill_on_drop(true);
        let output = within("schemathesis to finish", LIMIT, command.output()).await;
        let output = output.unwrap_or_else(|error| panic!("{command:?}: {error}; scripts/test installs it"));
        said = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success(), "{said}\n{}", String::from_utf8_lossy(&output.stderr));
        println!("{said}");
        if has_tried_all(&said) {
            break;
        }
    }
    assert!(has_tried_all(&said), "there was no time for some");
    cluster.assert_no_errors();
}

fn has_tried_all(said: &str) -> bool {
    said.contains("API Operations:") && !said.contains("  Skipped: ")
}
