//! Creates the cluster's database, and marks it by a comment. A database without the mark is refused.

use std::{fs, time::Duration};

use anyhow::{Context as _, bail, ensure};
use tertulia_connect::Dsn;
use tokio::time::timeout;
use tokio_postgres::{Client, config::Host};

use super::{
    folder::{Folder, random_hex},
    installed::POSTGRES_MIN,
    print,
};

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// The database that every server has. A DSN that names it counts as naming none.
const MAINTENANCE: &str = "postgres";
const LAST_FILE: &str = "last-database";
const MARK: &str = "tertulia-server dev";

pub struct Database {
    pub name: String,
    pub dsn: String,
    /// Differs for each database that was ever created, so that a node's shard map is never used with another.
    pub id: String,
}

pub async fn open(server: &str, folder: &Folder) -> anyhow::Result<Database> {
    let given = Dsn::inspect(server).context("--postgres")?;
    ensure!(given.get_user().is_some(), "--postgres needs a user: postgresql://USER:PASSWORD@HOST:PORT");
    let own_name = format!("tertulia_dev_{}", folder.id());
    let name = given.get_dbname().filter(|name| *name != MAINTENANCE).unwrap_or(&own_name);
    ensure!(
        name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte)),
        "--postgres: the database's name may have only letters, digits, _ and -"
    );
    let client = connect(server).await?;
    let prefix = format!("{MARK} {} ", folder.id());
    let found = "SELECT shobj_description(oid, 'pg_database') FROM pg_database WHERE datname = $1";
    let comment: Option<Option<String>> = client.query_opt(found, &[&name]).await?.map(|row| row.get(0));
    let id = match comment {
        Some(Some(comment)) if comment.starts_with(&prefix) => comment[prefix.len()..].to_owned(),
        Some(Some(comment)) if comment.starts_with(MARK) => {
            bail!("the database {name} belongs to another data folder: drop it, or name a new one in --postgres")
        }
        // An earlier run created the database, but was interrupted before marking it.
        Some(None) if name == own_name => mark(&client, name, &prefix).await?,
        Some(_) => {
            bail!("the database {name} was not created by `tertulia-server dev`: name a new one in --postgres, or none")
        }
        None => {
            let create = format!("CREATE DATABASE \"{name}\" ENCODING 'UTF8' LOCALE 'C' TEMPLATE template0");
            client.batch_execute(&create).await.with_context(|| format!("cannot create the database {name}"))?;
            mark(&client, name, &prefix).await?
        }
    };
    let (last, this) = (fs::read_to_string(folder.path().join(LAST_FILE)).unwrap_or_default(), format!("{id} {name}"));
    if let Some((_, other)) = last.split_once(' ').filter(|_| last != this) {
        print(&format!(
            "note: the last run used another database, {other}, which has its chats; --postgres selects the server"
        ));
    }
    folder.write(LAST_FILE, &this)?;
    Ok(Database { name: name.to_owned(), dsn: with_database(server, name), id })
}

async fn connect(server: &str) -> anyhow::Result<Client> {
    let dsn = Dsn::parse(&with_database(server, MAINTENANCE)).context("--postgres")?;
    let host = match dsn.get_hosts().first() {
        Some(Host::Tcp(name)) => name.clone(),
        Some(Host::Unix(folder)) => folder.display().to_string(),
        None => bail!("--postgres needs a host: postgresql://USER:PASSWORD@HOST:PORT"),
    };
    let failed = || format!("cannot connect to PostgreSQL at {host}:{}", dsn.get_ports().first().unwrap_or(&5432));
    let client = timeout(CONNECT_TIMEOUT, dsn.connect()).await.with_context(failed)?.with_context(failed)?;
    let major: i32 = client.query_one("SELECT current_setting('server_version_num')::int / 10000", &[]).await?.get(0);
    ensure!(major.unsigned_abs() >= POSTGRES_MIN, "PostgreSQL {major} is too old: {POSTGRES_MIN} is needed");
    Ok(client)
}

async fn mark(client: &Client, name: &str, prefix: &str) -> anyhow::Result<String> {
    let id = random_hex::<4>();
    client.batch_execute(&format!("COMMENT ON DATABASE \"{name}\" IS '{prefix}{id}'")).await?;
    Ok(id)
}

/// In both forms of a DSN, the last `dbname` counts.
fn with_database(dsn: &str, name: &str) -> String {
    let is_url = dsn.starts_with("postgres://") || dsn.starts_with("postgresql://");
    // A password may contain a question mark.
    let has_query = dsn.rsplit('@').next().is_some_and(|address| address.contains('?'));
    let separator = match (is_url, has_query) {
        (false, _) => ' ',
        (true, false) => '?',
        (true, true) => '&',
    };
    format!("{dsn}{separator}dbname={name}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_database_is_replaced_in_every_form_of_a_dsn() {
        for dsn in [
            "host=db user=me",
            "host=db user=me dbname=postgres",
            "postgresql://me@db",
            "postgres://me:w?hy@db:5432/postgres",
            "postgresql://me@db/postgres?sslmode=disable&connect_timeout=3",
        ] {
            let config = Dsn::inspect(&with_database(dsn, "new")).unwrap();
            assert_eq!((config.get_user(), config.get_dbname()), (Some("me"), Some("new")), "{dsn}");
        }
    }
}
