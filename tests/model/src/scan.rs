//! Finds the canaries in every row, every Redis key and every object.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::{Cursor, Read},
    path::Path,
    time::Duration,
};

use tertulia_test_support::Cluster;
use tokio::{
    sync::Mutex,
    time::{Instant, sleep_until},
};
use zip::ZipArchive;

use crate::canary::{self, Canary, World};

const PAUSE_MIN: Duration = Duration::from_millis(600);
/// One query for the bytes of all tables, including those that a later migration adds.
const MAKE_QUERY: &str = "SELECT string_agg(format('SELECT %L, string_agg(record_send(t), '''') FROM %I t', relname, relname), \
    ' UNION ALL ') FROM pg_class WHERE relkind IN ('r', 'p') AND NOT relispartition AND relnamespace = 'public'::regnamespace";

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Place {
    Table(String),
    Redis,
    /// Personal exports in the bucket.
    Archives,
    /// The rest of the bucket.
    Files,
}

pub type Found = BTreeMap<Place, BTreeSet<Canary>>;

/// Worlds that ask at about the same time share one scan.
#[derive(Default)]
pub struct Scanner(Mutex<Option<Scan>>);

struct Scan {
    began: Instant,
    /// Scanning takes a bounded share of the time, however much is stored.
    next: Instant,
    found: BTreeMap<World, Found>,
}

impl Scanner {
    /// What a scan finds that begins after this call.
    pub async fn find(&self, cluster: &Cluster, stores: &[tokio_postgres::Client], world: World) -> Found {
        let asked = Instant::now();
        let mut last = self.0.lock().await;
        if last.as_ref().is_none_or(|scan| scan.began < asked) {
            sleep_until(last.as_ref().map_or(asked, |scan| scan.next)).await;
            *last = Some(Scan::of(cluster, stores).await);
        }
        last.as_ref().and_then(|scan| scan.found.get(&world).cloned()).unwrap_or_default()
    }
}

impl Scan {
    async fn of(cluster: &Cluster, stores: &[tokio_postgres::Client]) -> Self {
        let began = Instant::now();
        let mut scan = Self { began, next: began, found: BTreeMap::new() };
        for sql in stores {
            let query: String = sql.query_one(MAKE_QUERY, &[]).await.expect("the tables are listed").get(0);
            for row in sql.query(&query, &[]).await.expect("the tables are read") {
                scan.note(&Place::Table(row.get(0)), row.get::<_, Option<&[u8]>>(1).unwrap_or_default());
            }
        }
        scan.note(&Place::Redis, &cluster.dump_redis().await.expect("Redis saves"));
        scan.walk(&cluster.folder().join("bucket/objects"));
        scan.next = Instant::now() + PAUSE_MIN.max(began.elapsed());
        scan
    }

    /// Objects can vanish meanwhile.
    fn walk(&mut self, folder: &Path) {
        for path in fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path()) {
            match fs::read(&path) {
                Ok(bytes) if path.extension().is_some_and(|it| it == "zip") => {
                    unzip(&bytes).iter().for_each(|(_, text)| self.note(&Place::Archives, text.as_bytes()));
                }
                Ok(bytes) => self.note(&Place::Files, &bytes),
                Err(_) => self.walk(&path),
            }
        }
    }

    fn note(&mut self, place: &Place, bytes: &[u8]) {
        for (world, canary) in canary::find(bytes) {
            self.found.entry(world).or_default().entry(place.clone()).or_default().insert(canary);
        }
    }
}

/// The names and texts of the entries that can be read.
pub fn unzip(bytes: &[u8]) -> Vec<(String, String)> {
    let Ok(mut zip) = ZipArchive::new(Cursor::new(bytes)) else { return Vec::new() };
    let entries = (0..zip.len()).filter_map(|index| {
        let (mut entry, mut text) = (zip.by_index(index).ok()?, String::new());
        entry.read_to_string(&mut text).ok()?;
        Some((String::from_utf8_lossy(entry.name_raw()).into_owned(), text))
    });
    entries.collect()
}
