//! Users whose ids are the app's own text.

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::json;
use tertulia_shard_map::UserId;

use super::{Cluster, Login};

/// It outlasts the hour by which a test may advance the clock.
pub(super) const TOKEN_LIFE_S: i64 = 7200;

impl Cluster {
    /// A token whose `sub` is `id`, as the app's back end would sign it.
    pub(super) fn login_with_id(&self, id: &str) -> Login {
        self.login_in_team(id, None)
    }

    /// The same, with the claim `team`.
    pub fn login_in_team(&self, id: &str, team: Option<&str>) -> Login {
        self.signed(id, id.chars().take(20).collect(), team)
    }

    pub fn token_without_name(&self, id: &str) -> String {
        self.signed(id, String::new(), None).token
    }

    fn signed(&self, id: &str, name: String, team: Option<&str>) -> Login {
        let pem = std::fs::read(self.folder.join("pki/jwt.key.pem")).expect("the cluster has a signing key");
        let key = EncodingKey::from_ec_pem(&pem).expect("it is one");
        let now = self.now_ms() / 1000;
        let claims = json!({
            "sub": id, "name": name, "iss": "tertulia-test", "aud": "tertulia", "iat": now, "exp": now + TOKEN_LIFE_S,
            "team": team,
        });
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &claims, &key).expect("it signs");
        Login { token, user: UserId::of_text(id).expect("a user's id"), name }
    }
}

/// A test remembers the text of every id that it has made, so it would read a stand-in as the right user.
pub(crate) fn assert_no_stand_in(received: &[u8]) {
    let is_stand_in = |window: &[u8]| matches!(window.strip_prefix(b"tertulia:"), Some([b'4'..=b'7']));
    assert!(
        !received.windows(10).any(is_stand_in),
        "a user's id is not as the app wrote it: {}",
        String::from_utf8_lossy(received)
    );
}
