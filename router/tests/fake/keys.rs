//! The fake node's stateless answers to calls about encryption keys.

use tertulia_shard_map::{KeyDeviceId, UserId};
use tertulia_wire::cluster::{
    Call, CallReply, ClaimedKey, ClaimedKind, DeviceAddress, KeyDeviceRecord, KeysFound, KeysRead, KeysWrite,
    KeysWritten, Refusal, SentToDevice, SignedKey,
};

/// Everybody has one device, and a fallback key.
pub fn answer(call: &Call, keyless: &[UserId]) -> CallReply {
    let is_away = |mut users: Box<dyn Iterator<Item = UserId> + '_>| users.any(|user| keyless.contains(&user));
    match call {
        Call::ReadKeys(KeysRead::Devices { users, .. }) if !is_away(Box::new(users.iter().copied())) => {
            CallReply::ReadKeys(KeysFound::Devices(users.iter().copied().map(device).collect()))
        }
        Call::WriteKeys(write) => match &**write {
            KeysWrite::ClaimFor { devices, .. } if !is_away(Box::new(devices.iter().map(|it| it.user))) => {
                CallReply::WriteKeys(KeysWritten::Claim(devices.iter().copied().map(claimed).collect()))
            }
            KeysWrite::Send { messages, .. } if !is_away(Box::new(messages.iter().map(|it| it.to.user))) => {
                CallReply::WriteKeys(KeysWritten::Send(vec![SentToDevice::Ok; messages.len()]))
            }
            _ => CallReply::Refused(Refusal::StoreUnavailable),
        },
        _ => CallReply::Refused(Refusal::StoreUnavailable),
    }
}

fn device(user: UserId) -> KeyDeviceRecord {
    let address = DeviceAddress { user, device: KeyDeviceId::from_u128(1) };
    let [identity_key, signing_key, signature] = ["i", "s", "x"].map(str::to_owned);
    KeyDeviceRecord {
        address,
        name: None,
        identity_key,
        signing_key,
        signature,
        one_time_keys: 0,
        details: Default::default(),
    }
}

fn claimed(address: DeviceAddress) -> ClaimedKey {
    let [id, key, signature] = ["f", "k", "s"].map(str::to_owned);
    ClaimedKey { address, key: SignedKey { id, key, signature }, kind: ClaimedKind::Fallback }
}
