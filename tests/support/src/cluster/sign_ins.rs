//! Tokens of a development user with claims of the test's choice, as an app's own issuer makes them.

use std::fs;

use jsonwebtoken::{Algorithm, EncodingKey, Header};
use serde_json::{Value, json};

use super::{Cluster, Login, app_ids::TOKEN_LIFE_S};

impl Cluster {
    /// A token that is issued now, with these further claims. A claim that is `null` is left out.
    pub async fn login_with_claims(&self, name: &str, claims: Value) -> Login {
        let login = self.login(name).await;
        let now = self.now_ms() / 1000;
        let mut all = json!({
            "sub": login.user, "name": login.name, "iss": "tertulia-test", "aud": "tertulia", "iat": now, "exp": now + TOKEN_LIFE_S,
        });
        let fields = all.as_object_mut().expect("an object");
        fields.extend(claims.as_object().expect("claims are an object").clone());
        fields.retain(|_, value| !value.is_null());
        let pem = fs::read(self.folder().join("pki/jwt.key.pem")).expect("the cluster has a signing key");
        let key = EncodingKey::from_ec_pem(&pem).expect("an EC key");
        let token = jsonwebtoken::encode(&Header::new(Algorithm::ES256), &all, &key).expect("claims can be signed");
        Login { token, ..login }
    }
}
