//! Derives a device's id from its push token, so that registering it again gives the same id.

use sha2::{Digest, Sha256};

use crate::DeviceId;

const DOMAIN: &[u8] = b"tertulia/device/v1";

/// `SHA-256("tertulia/device/v1" ‖ platform ‖ 0 ‖ token)`, first 16 bytes.
pub fn device_id(platform: &str, token: &str) -> DeviceId {
    let digest = Sha256::new()
        .chain_update(DOMAIN)
        .chain_update(platform.as_bytes())
        .chain_update([0])
        .chain_update(token.as_bytes())
        .finalize();
    let mut bytes = [0; 16];
    bytes.copy_from_slice(&digest[..16]);
    DeviceId::from_bytes(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_token_is_the_same_device_on_the_same_platform_only() {
        // Computed with Python's `hashlib`.
        assert_eq!(device_id("ios", "t1").to_string(), "3ENCR1SPHYVB7X73CKGS111Z6N");
        assert_ne!(device_id("ios", "t1"), device_id("android", "t1"));
    }
}
