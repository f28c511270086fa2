//! The fuzz target for frames between processes.

use bytes::{BufMut, BytesMut};

use super::samples;
use crate::cluster::{Frame, decode_frame, encode_frame};

const LENGTH_BYTES: usize = 4;

/// Inputs have no length prefix, because almost every mutation would invalidate it.
#[test]
fn fuzz_cluster_frames() {
    let calls = samples::calls().into_iter().map(|call| Frame::Call { id: 1, trace: None, call });
    let frames = calls.chain(samples::answers().into_iter().map(|answer| Frame::Answer { id: 1, answer }));
    let payload = |frame| {
        let mut bytes = BytesMut::new();
        encode_frame(&frame, &mut bytes).unwrap();
        bytes.split_off(LENGTH_BYTES)
    };
    tertulia_test_fuzz::run("cluster_frames", frames.map(payload), |payload| {
        let mut bytes = BytesMut::new();
        bytes.put_u32(payload.len() as u32);
        bytes.put_slice(payload);
        let Ok(Some(frame)) = decode_frame(&mut bytes) else { return false };
        if let Frame::Call { call, .. } = &frame {
            let _ = (call.level(), call.mapped_users());
        }
        encode_frame(&frame, &mut bytes).is_ok()
    });
}
