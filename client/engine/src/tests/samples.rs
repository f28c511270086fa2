//! Replies and events for the tests.

use super::*;

pub fn welcome(user: UserId, rev: u64) -> Reply {
    let limits = SessionLimits {
        frame_bytes: 65_536,
        frame_envelopes: 64,
        content_bytes: 16_384,
        ciphertext_bytes: 32_768,
        temp_id_bytes: 64,
        commands_in_flight: 64,
    };
    Reply::Welcome(Welcome {
        user: Profile::bare(user),
        session_id: SessionId::from_u128(1),
        rev: Rev::new(rev),
        in_large_group: false,
        ping_interval_ms: PING_MS,
        token_expires_in_ms: None,
        level: Some(OLDEST),
        uploads: None,
        users_require_encryption: None,
        encryption: None,
        users_open_direct: None,
        locked_profile_fields: Vec::new(),
        now_ms: None,
        users_create_groups: None,
        slots: Some(SlotCount::DEFAULT),
        limits,
    })
}

pub fn error(code: ErrorCode) -> Reply {
    Reply::Error(ErrorReply::new(code, "because"))
}

pub fn event(seq: u64, sender: UserId, temp_id: &str) -> Event {
    let json = serde_json::json!({
        "id": EventId::from_u128(seq.into()), "conversation_id": conversation(), "seq": seq, "message_no": seq,
        "kind": "message", "sender_id": sender, "created_at_ms": 1, "temp_id": temp_id,
    });
    serde_json::from_value(json).expect("an event")
}

pub fn ack(seq: u64, temp_id: &str) -> Reply {
    Reply::Ack(Ack { temp_id: temp_id.into(), message: event(seq, ANA, temp_id) })
}
