//! What `scripts/up --help` says of the bucket.

use crate::{page::Page, stage::Stage};

const SCRIPT: &str = r#"```sh
scripts/up | grep "^bucket .*http://127.0.0.1:7401/files"
TOKEN=$(scripts/token ana)
post() { curl -sS "http://127.0.0.1:$1" -H "Authorization: Bearer $TOKEN" -H 'Content-Type: application/json' -d "$2"; }
announce() { post 8001/v1/attachments '{"filename": "a.txt", "content_type": "text/plain", "size_bytes": 5}'; }

# A URL outlives a crash of the bucket, although a start from scratch would take another port now.
UPLOAD=$(announce)
TERTULIA_BUCKET_PORT=0 scripts/restart --kill bucket
curl -fsS -X PUT "$(jq -r .upload_url <<<"$UPLOAD")" -H 'Content-Type: text/plain' -d hello
scripts/restart router-2
post "8002/v1/attachments/$(jq -r .attachment_id <<<"$UPLOAD")/complete" "$(jq '{filename: "a.txt", ticket}' <<<"$UPLOAD")" | jq -e .receipt
grep -rx hello .tertulia/bucket/objects/files/attachments

# A configured bucket is used instead: here the same program, started by hand.
scripts/down
tertulia-bucket --dir other --port 7402 &
until [[ -e other/address ]]; do kill -0 $!; sleep 0.05; done
(set -a; source other/router.env; scripts/up | grep "^bucket .*files (http://127.0.0.1:7402)")
test ! -e .tertulia/run/bucket.pid
announce | jq -r .upload_url | grep "^http://127.0.0.1:7402/files/"

# The programs of a package have none.
rm target/release/tertulia-bucket
scripts/restart router-1
announce | jq -e '.upload_url == null and .code != null'
scripts/up | grep -x "everything is up already: nothing to do"
scripts/down --erase
test ! -e .tertulia
```"#;

#[test]
fn the_development_cluster_has_a_bucket_unless_one_is_configured() {
    Stage::new().run(&Page::parse("bucket", SCRIPT)).unwrap_or_else(|failure| panic!("\n{failure}"));
}
