//! Postgres and Redis that take nothing but TLS, from somebody with a password and a certificate.

use std::{
    env, fs,
    io::{Read as _, Write as _},
    net::TcpListener,
    os::unix::fs::{MetadataExt, PermissionsExt, chown},
    path::{Path, PathBuf},
    process::Command,
    sync::mpsc,
    thread,
};

use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair};
use tertulia_connect::Dsn;
use tertulia_test_support::{Cluster, Member, binary, succeeded};

use crate::fixtures::chatting::Chatting;

const ROLE: &str = "guarded";
/// Has characters that need escaping in a libpq string and in a URL.
const PASSWORD: &str = r"it's a\secret, %40";

/// An authority, and what it has signed: certificates and keys in PEM, each in a folder for whoever reads them.
struct Authority {
    folder: PathBuf,
    issuer: Issuer<'static, KeyPair>,
}

impl Authority {
    fn new(folder: PathBuf) -> Self {
        let mut params = CertificateParams::new([]).unwrap();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        let key = KeyPair::generate().unwrap();
        let certificate = params.self_signed(&key).unwrap();
        fs::create_dir(&folder).unwrap();
        fs::write(folder.join("ca.pem"), certificate.pem()).unwrap();
        Self { folder, issuer: Issuer::new(params, key) }
    }

    /// `<name>.pem` and `<name>.key`: of a server on this machine, and of a client of that name.
    fn sign(&self, name: &str) {
        let mut params = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        params.distinguished_name.push(DnType::CommonName, name);
        let key = KeyPair::generate().unwrap();
        fs::write(self.path(name, "pem"), params.signed_by(&key, &self.issuer).unwrap().pem()).unwrap();
        fs::write(self.path(name, "key"), key.serialize_pem()).unwrap();
    }

    fn path(&self, name: &str, end: &str) -> PathBuf {
        self.folder.join(format!("{name}.{end}"))
    }

    /// Postgres reads keys only where they are its own, and nobody else's to read.
    fn give(&self, owner: &Path) {
        let owner = fs::metadata(owner).unwrap();
        let files = fs::read_dir(&self.folder).unwrap().map(|entry| entry.unwrap().path());
        for path in files.chain([self.folder.clone()]) {
            chown(&path, Some(owner.uid()), Some(owner.gid())).unwrap();
            let mode = if path.is_dir() { 0o700 } else { 0o600 };
            fs::set_permissions(&path, fs::Permissions::from_mode(mode)).unwrap();
        }
    }
}

/// From here on [`ROLE`] is let in by TLS alone, with its password and its certificate.
async fn guard_postgres(cluster: &Cluster) -> Authority {
    let data = cluster.folder().join("postgres/data");
    let authority = Authority::new(cluster.folder().join("postgres/tls"));
    ["server", ROLE, "stranger"].iter().for_each(|name| authority.sign(name));
    authority.give(&data);
    let rules = fs::read_to_string(data.join("pg_hba.conf")).unwrap();
    let guarded = format!("hostssl all {ROLE} all scram-sha-256 clientcert=verify-full\nhost all {ROLE} all reject\n");
    fs::write(data.join("pg_hba.conf"), guarded + &rules).unwrap();
    let sql = cluster.sql(1).await;
    let file = |name, end| authority.path(name, end).display().to_string();
    for statement in [
        // Keep the next statement, which has the password, out of Postgres's log.
        "SET log_min_duration_statement = -1".to_owned(),
        format!("CREATE ROLE {ROLE} SUPERUSER LOGIN PASSWORD '{}'", PASSWORD.replace('\'', "''")),
        format!("ALTER SYSTEM SET ssl_cert_file = '{}'", file("server", "pem")),
        format!("ALTER SYSTEM SET ssl_key_file = '{}'", file("server", "key")),
        format!("ALTER SYSTEM SET ssl_ca_file = '{}'", file("ca", "pem")),
        "ALTER SYSTEM SET ssl = on".to_owned(),
        "ALTER SYSTEM SET log_statement = 'all'".to_owned(),
        "SELECT pg_reload_conf()".to_owned(),
    ] {
        sql.batch_execute(&statement).await.unwrap();
    }
    authority
}

/// libpq's keywords, as the role, with these options of TLS.
fn dsn(cluster: &Cluster, store: u32, tls: &str) -> String {
    let password = PASSWORD.replace('\\', r"\\").replace('\'', r"\'");
    let plain = cluster.dsn(store).replace("user=tertulia", &format!("user={ROLE}"));
    format!("{plain} password='{password}' {tls}")
}

#[tokio::test]
async fn postgres_is_reached_as_sslmode_says_and_in_no_other_way() {
    let cluster = Cluster::builder().nodes(0).routers(0).stores(1).start().await;
    let authority = guard_postgres(&cluster).await;
    let other = Authority::new(cluster.folder().join("other"));
    let (folder, others) = (authority.folder.display(), other.folder.display());
    let me = format!("sslcert={folder}/{ROLE}.pem sslkey={folder}/{ROLE}.key");
    let stranger = format!("sslcert={folder}/stranger.pem sslkey={folder}/stranger.key");
    let named = |tls: &str| dsn(&cluster, 1, tls).replace("127.0.0.1", "localhost");
    let here = |tls: &str| dsn(&cluster, 1, tls);
    let cases = [
        (here(&format!("sslmode=require {me}")), None),
        (here(&me), None),
        (here(&format!("sslmode=verify-full sslrootcert={folder}/ca.pem {me}")).replace("host=", "hostaddr="), None),
        (here(""), Some("client certificate")),
        (here(&format!("sslmode=verify-full sslrootcert={folder}/ca.pem {me}")), None),
        (named(&format!("sslmode=verify-ca sslrootcert={folder}/ca.pem {me}")), None),
        (named(&format!("sslmode=verify-full sslrootcert={folder}/ca.pem {me}")), Some("not valid for name")),
        (here(&format!("sslmode=require sslrootcert={others}/ca.pem {me}")), Some("invalid peer certificate")),
        (here(&format!("sslrootcert={others}/ca.pem {me}")), Some("invalid peer certificate")),
        (here(&format!("sslrootcert=system {me}")), Some("invalid peer certificate")),
        (here("sslmode=disable"), Some("pg_hba.conf rejects")),
        (here("sslmode=require"), Some("certificate")),
        (here(&format!("sslmode=require {stranger}")), Some("authentication failed")),
    ];
    for (dsn, refusal) in cases {
        let connected = match Dsn::parse(&dsn).unwrap().connect().await {
            Ok(client) => client.simple_query("SELECT 1").await.map(drop),
            Err(error) => Err(error),
        };
        let complaint = connected.err().map(|error| {
            let chain = std::iter::successors(Some(&error as &dyn std::error::Error), |error| error.source());
            chain.map(ToString::to_string).collect::<Vec<_>>().join(": ")
        });
        match (&complaint, refusal) {
            (None, None) => {}
            (Some(complaint), Some(why)) if complaint.contains(why) => {}
            _ => panic!("{dsn}\nwanted {refusal:?}, and there came {complaint:?}"),
        }
    }
}

/// From here on only TLS, a certificate of the authority and the password of one user lead in.
async fn guard_redis(cluster: &Cluster, authority: &Authority) {
    let address = cluster.address(Member::Redis);
    let client = redis::Client::open(format!("redis://{address}")).unwrap();
    let mut connection = client.get_multiplexed_async_connection().await.unwrap();
    let file = |name, end| authority.path(name, end).display().to_string();
    let user = format!("ACL SETUSER {ROLE} on >secret ~* &* +@all");
    let files = [
        ("tls-cert-file", file("server", "pem")),
        ("tls-key-file", file("server", "key")),
        ("tls-ca-cert-file", file("ca", "pem")),
        ("port", "0".to_owned()),
        ("tls-port", address.port().to_string()),
    ];
    let set = files.iter().map(|(key, value)| format!("CONFIG SET {key} {value}"));
    for command in std::iter::once(user).chain(set).chain(["ACL SETUSER default off".to_owned()]) {
        let mut words = command.split(' ');
        let mut call = redis::cmd(words.next().unwrap());
        for word in words {
            call.arg(word);
        }
        call.query_async::<()>(&mut connection).await.unwrap_or_else(|error| panic!("{command}: {error}"));
    }
}

#[tokio::test]
async fn chat_and_slot_moves_work_when_postgres_and_redis_require_tls() {
    let cluster =
        Cluster::builder().long_timeouts().long_timeouts_for_moves().workers(1).slots(8).start_servers().await;
    let authority = guard_postgres(&cluster).await;
    guard_redis(&cluster, &authority).await;
    let folder = authority.folder.display();
    let tls = format!(
        "sslmode=verify-full sslrootcert={folder}/ca.pem sslcert={folder}/{ROLE}.pem sslkey={folder}/{ROLE}.key"
    );
    let mut settings = vec![
        ("redis.url".to_owned(), format!("rediss://{ROLE}:secret@{}/0", cluster.address(Member::Redis))),
        ("redis.ca_file".to_owned(), format!("{folder}/ca.pem")),
        ("redis.cert_file".to_owned(), format!("{folder}/{ROLE}.pem")),
        ("redis.key_file".to_owned(), format!("{folder}/{ROLE}.key")),
    ];
    for store in [1, 2] {
        let dsn = dsn(&cluster, store, &tls);
        settings
            .extend([(format!("stores.{store}.dsn"), dsn.clone()), (format!("stores.{store}.replication_dsn"), dsn)]);
    }
    let settings: Vec<(&str, &str)> = settings.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
    let ours: Vec<Member> = cluster.members().into_iter().filter(|member| member.is_ours()).collect();
    ours.iter().for_each(|member| cluster.start_with(*member, &settings));
    cluster.initialise().await;
    for member in &ours {
        cluster.wait_ready(*member).await;
    }

    let chatting = Chatting::start(&cluster).await;
    chatting.goes_on().await;
    let told: Vec<String> =
        settings.iter().flat_map(|(key, value)| ["--set".to_owned(), format!("{key}={value}")]).collect();
    for command in [&["move", "1,2", "--to", "2"][..], &["move", "1,2", "--to", "1"], &["queue", "list"], &["verify"]] {
        let mut ctl = cluster.binary("tertuliactl");
        ctl.args(&told).args(command);
        let output = tokio::task::spawn_blocking(move || ctl.output()).await.unwrap().unwrap();
        let complaint = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "{command:?}: {complaint}{}", String::from_utf8_lossy(&output.stdout));
    }
    chatting.end().await;

    let logs = cluster.members().into_iter().map(|member| (member, cluster.log(member)));
    let telling = logs.filter(|(_, log)| log.contains("a\\secret") || log.contains("a\\\\secret"));
    assert_eq!(telling.map(|(member, _)| member).collect::<Vec<_>>(), [], "the password is in no log");
}

/// A stand-in for a Postgres without TLS. Returns its port, and a message for each login in plain.
fn without_tls() -> (u16, mpsc::Receiver<()>) {
    const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 4, 210, 22, 47];
    let (listener, (login, logins)) = (TcpListener::bind("0.0.0.0:0").unwrap(), mpsc::channel());
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut start = [0; 8];
            while stream.read_exact(&mut start).is_ok() {
                if start != SSL_REQUEST {
                    login.send(()).unwrap();
                    break;
                }
                stream.write_all(b"N").unwrap();
            }
        }
    });
    (port, logins)
}

#[test]
fn a_public_address_gets_no_login_in_plain_and_a_dry_run_says_why() {
    // The test runs again in a network of its own, where both addresses are this machine's.
    if env::var_os("IN_OWN_NETWORK").is_none() {
        let script = r#"PATH=$PATH:/usr/sbin && ip link set lo up && ip addr add 192.0.2.1 dev lo && ip addr add 10.0.0.1 dev lo && exec "$@""#;
        let mut again = Command::new("unshare");
        again.args(["--net", "--map-root-user", "sh", "-c", script, "sh"]).arg(env::current_exe().unwrap());
        let output = again.args(["--exact", thread::current().name().unwrap()]).env("IN_OWN_NETWORK", "1").output();
        assert!(succeeded(&output.unwrap()).contains("1 passed"));
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("cluster.toml");
    let run = |program, arguments: &[&str]| {
        Command::new(binary(program)).arg("--config").arg(&config).args(arguments).output().unwrap()
    };
    let node = "nodes.1 = { cluster_address = '127.0.0.1:1', admin_address = '127.0.0.1:2', home_store = 1 }";
    for (dsn, needs_tls) in [
        ("host=192.0.2.1 port=PORT user=me", true),
        ("postgresql://me@192.0.2.1:PORT/chat", true),
        ("postgresql://me@192.0.2.1:PORT/chat?sslmode=prefer", true),
        ("postgresql://me@192.0.2.1:PORT/chat?sslmode=disable", false),
        ("host=10.0.0.1 port=PORT user=me", false),
    ] {
        let (port, logins) = without_tls();
        let dsn = dsn.replace("PORT", &port.to_string());
        fs::write(&config, format!("{node}\nredis.url = 'none'\nstores.1 = {{ name = 'a', dsn = '{dsn}' }}")).unwrap();
        succeeded(&run("tertuliactl", &["pki"]));
        let output = run("tertulia-server", &["--id=1", "--check"]);
        let found = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success(), "{dsn}");
        assert_eq!(
            (found.contains("turn TLS on"), logins.try_recv().is_err()),
            (needs_tls, needs_tls),
            "{dsn}: {found}"
        );
    }
}
