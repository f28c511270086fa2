//! The packages for an app's back end (`backend/`) pass their own tests against a real cluster, and the programs in
//! docs/build/backend.md run.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use tempfile::TempDir;
use tertulia_shard_map::UserId;
use tertulia_test_support::{Cluster, Login, PortBlock, within};
use tokio::process::Command;

pub const API_KEY: &str = "tertulia_test";
/// SHA-256 of the key.
pub const API_KEY_HASH: &str = "6a9196215dd36ed3eb98ba41a7faac81930f0fdb29786149d1f3df1c6101de67";
pub const WEBHOOK_SECRET: &str = "whsec_dGhlIHNlY3JldCBvZiB0aGUgYmFjayBlbmQncyB0ZXN0cw==";
const TOKEN_SECRET: &str = "the secret with which the back end signs tokens";
pub const ISSUER: &str = "tertulia-test";
/// Besides the secret, and the cluster's own key for ES256. Each is also its key's `kid`.
const KEY_TYPES: [&str; 2] = ["rsa", "ed25519"];
const GUIDE_OUTPUT: &str = "42 Ten o'clock?\n";
const LIMIT: Duration = Duration::from_secs(240);
/// The keys `tertulia_export` and `tertulia_erase` have the scopes that docs/build/teams.md names.
const TEAMS: [(&str, &str); 6] = [
    ("conversations.teams", "from_token"),
    ("webhooks.events", "user.updated"),
    ("auth.api_keys.export.hash", "ba921597a6cb6be81d8a6f8645a7a248b2090f6f6bd337dacba868da697977ea"),
    ("auth.api_keys.export.scopes", "directory:read,conversations:read,bans:read,messages:read,attachments:read"),
    ("auth.api_keys.erase.hash", "653368d07de2f20039fc1791192e7f6219c1ffeac12634a1fbf1ec95433631af"),
    (
        "auth.api_keys.erase.scopes",
        "directory:read,teams:write,users:write,conversations:write,personal-data:write,personal-data:read",
    ),
];

pub fn root() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..")
}

pub fn private_key(cluster: &Cluster) -> String {
    fs::read_to_string(cluster.folder().join("pki/jwt.key.pem")).unwrap()
}

/// A user of an app whose back end signs tokens with the Node package.
pub async fn app_login(cluster: &Cluster, id: &str, name: &str) -> Login {
    const SIGN: &str = "import { TokenSigner } from 'tertulia-backend';
        const { KEY: privateKey, ISSUER: issuer, ID: id, NAME: name } = process.env;
        process.stdout.write(await new TokenSigner({ privateKey, issuer }).sign(id, { name }));";
    let mut command = Command::new("node");
    command.args(["--input-type=module", "--eval", SIGN]).current_dir(root().join("backend/node"));
    command.env("KEY", private_key(cluster)).envs([("ISSUER", ISSUER), ("ID", id), ("NAME", name)]);
    let output = command.output().await.expect("node starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Login {
        token: String::from_utf8(output.stdout).unwrap(),
        user: UserId::of_text(id).unwrap(),
        name: name.to_owned(),
    }
}

/// A folder with `NAME.key` and `NAME.pub` for each of [`KEY_TYPES`].
async fn new_keys() -> TempDir {
    const GENERATE: &str = "for (const type of process.argv.slice(1)) {
        const { privateKey, publicKey } = crypto.generateKeyPairSync(type, { modulusLength: 2048 });
        fs.writeFileSync(`${type}.key`, privateKey.export({ type: 'pkcs8', format: 'pem' }));
        fs.writeFileSync(`${type}.pub`, publicKey.export({ type: 'spki', format: 'pem' }));
    }";
    let folder = TempDir::new().unwrap();
    let mut command = Command::new("node");
    command.args(["--eval", GENERATE]).args(KEY_TYPES).current_dir(&folder);
    assert!(command.status().await.expect("node starts").success());
    folder
}

/// A package, and a cluster that sends webhooks to a port on which the package's tests listen.
struct Stage {
    package: PathBuf,
    cluster: Cluster,
    webhook_port: u16,
    smtp_port: u16,
    keys: TempDir,
    _ports: PortBlock,
}

impl Stage {
    async fn start(package: &str) -> Self {
        Self::start_with(package, &[]).await
    }

    async fn start_with(package: &str, settings: &[(&str, &str)]) -> Self {
        let mut ports = PortBlock::reserve();
        let (webhook_port, smtp_port) = (ports.take(), ports.take());
        // The examples rely on the defaults.
        let is_example = settings.contains(&("conversations.users_open_direct", "false"));
        let builder = if is_example { Cluster::builder().with_default_privacy() } else { Cluster::builder() };
        let mut builder = (builder.nodes(1).routers(1).workers(1).stores(1).with_bucket().long_timeouts())
            .set("auth.api_keys.test.hash", API_KEY_HASH)
            .set("auth.issuers.app.issuer", "my-app")
            .set("auth.issuers.app.audience", "tertulia")
            .set("auth.issuers.app.secret", TOKEN_SECRET)
            .set("webhooks.url", format!("http://127.0.0.1:{webhook_port}/tertulia"))
            .set("webhooks.secret", WEBHOOK_SECRET);
        let keys = new_keys().await;
        for kid in KEY_TYPES {
            let file = keys.path().join(format!("{kid}.pub"));
            builder = builder.set(&format!("auth.issuers.app.keys.{kid}.public_key_file"), file.display());
        }
        let cluster = settings.iter().fold(builder, |builder, (key, value)| builder.set(key, value)).start().await;
        Self { package: root().join("backend").join(package), cluster, webhook_port, smtp_port, keys, _ports: ports }
    }

    /// Runs a program in the package's folder, and returns its output.
    async fn run(&self, program: &Path, arguments: &[&str]) -> String {
        let private_key = private_key(&self.cluster);
        let mut command = Command::new(program);
        command.args(arguments).current_dir(&self.package).kill_on_drop(true).envs([
            ("PYTHONPATH", "src"),
            ("PYTHONDONTWRITEBYTECODE", "1"),
            ("TERTULIA_TEST_CLUSTER", "1"),
            ("TERTULIA_URL", &self.cluster.router_url(1)),
            ("TERTULIA_API_KEY", API_KEY),
            ("TERTULIA_PRIVATE_KEY", &private_key),
            ("TERTULIA_ISSUER", ISSUER),
            ("TERTULIA_TOKEN_SECRET", TOKEN_SECRET),
            ("TERTULIA_WEBHOOK_SECRET", WEBHOOK_SECRET),
            ("KEYS", &self.keys.path().to_string_lossy()),
            ("SMTP_PORT", &self.smtp_port.to_string()),
            ("WEBHOOK_PORT", &self.webhook_port.to_string()),
        ]);
        let output = within("the program to end", LIMIT, command.output()).await.expect("scripts/test installs it");
        let (out, complaints) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
        assert!(output.status.success(), "{out}{complaints}");
        out.into_owned()
    }

    fn guide_program(language: &str) -> String {
        let page = fs::read_to_string(root().join("docs/build/backend.md")).unwrap();
        let (_, rest) = page.split_once(&format!("```{language}\n")).expect("a program");
        rest.split_once("```").expect("its end").0.to_owned()
    }
}

#[tokio::test]
async fn the_python_package_and_its_flask_example_work_against_a_cluster() {
    let (stage, python) = (Stage::start("python").await, root().join("target/backend-tools/venv/bin/python3"));
    let report = stage.run(&python, &["-m", "pytest", "--quiet", "--tb=short", "tests/test_cluster.py"]).await;
    assert!(!report.contains("skipped"), "{report}");
    assert_eq!(stage.run(&python, &["-c", &Stage::guide_program("python")]).await, GUIDE_OUTPUT);
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_python_package_answers_with_pydantic_ai() {
    let stage = Stage::start("python").await;
    let pytest = ["-m", "pytest", "--quiet", "--tb=short", "tests/test_answers_cluster.py"];
    let report = stage.run(&root().join("target/backend-tools/venv/bin/python3"), &pytest).await;
    assert!(!report.contains("skipped"), "{report}");
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_node_package_works_against_a_cluster() {
    let (stage, node) = (Stage::start("node").await, Path::new("node"));
    stage.run(node, &["tests/cluster.mjs"]).await;
    assert_eq!(stage.run(node, &["--input-type=module", "--eval", &Stage::guide_program("js")]).await, GUIDE_OUTPUT);
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_python_package_exports_and_erases_a_team() {
    let stage = Stage::start_with("python", &TEAMS).await;
    let pytest = ["-m", "pytest", "--quiet", "--tb=short", "tests/test_teams_cluster.py"];
    let report = stage.run(&root().join("target/backend-tools/venv/bin/python3"), &pytest).await;
    assert!(!report.contains("skipped"), "{report}");
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_node_package_exports_and_erases_a_team() {
    let stage = Stage::start_with("node", &TEAMS).await;
    stage.run(Path::new("node"), &["tests/teams-cluster.mjs"]).await;
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_marketplace_examples_back_end_controls_names_pictures_and_offers() {
    let scopes = "conversations:read,conversations:write,messages:write,app-data:read,app-data:write,ownership:write";
    let settings = [("auth.api_keys.test.scopes", scopes), ("conversations.users_open_direct", "false")];
    let stage = Stage::start_with("node", &settings).await;
    stage.run(Path::new("node"), &["tests/marketplace.mjs"]).await;
    stage.cluster.assert_no_errors();
}

#[tokio::test]
async fn the_matching_example_passes_its_tests_against_a_cluster() {
    let settings = [
        ("auth.api_keys.test.scopes", "users:write,conversations:write,messages:write,ownership:write,feed:read"),
        ("conversations.users_open_direct", "false"),
        ("webhooks.events", "message.unread"),
        ("webhooks.unread_after_ms", "1000"),
    ];
    let stage = Stage::start_with("python", &settings).await;
    let pytest = ["-m", "pytest", "--quiet", "--tb=short", "-p", "no:cacheprovider", "../../examples/matching/tests"];
    stage.run(&root().join("target/backend-tools/venv/bin/python3"), &pytest).await;
    stage.cluster.assert_no_errors();
}
