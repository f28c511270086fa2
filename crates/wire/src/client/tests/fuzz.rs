//! Fuzz targets for the frames of clients, and for those that clients read.

use super::{super::*, samples};

fn commands(format: Format) -> impl Iterator<Item = Vec<u8>> {
    let batch = encode_commands(format, &[(1, &Command::Ping), (2, &Command::Ping)]);
    samples::commands().into_iter().map(move |command| encode_commands(format, &[(1, &command)])).chain([batch])
}

/// Checks that accepted commands survive encoding and decoding again, as relayed commands must.
fn takes(format: Format, frame: &[u8]) -> bool {
    let decoded = decode_commands(format, frame).unwrap_or_default();
    for command in decoded.iter().filter_map(|it| it.command.as_ref().ok()) {
        match decode_commands(Format::MessagePack, &encode_commands(Format::MessagePack, &[(1, command)])) {
            Ok(again) => assert_eq!(again[0].command.as_ref(), Ok(command)),
            Err(error) => assert!(matches!(error, FrameError::TooBig { .. }), "{error}"),
        }
    }
    decoded.first().is_some_and(|it| it.command.is_ok())
}

#[test]
fn fuzz_client_json() {
    tertulia_test_fuzz::run("client_json", commands(Format::Json), |frame| takes(Format::Json, frame));
}

#[test]
fn fuzz_client_msgpack() {
    tertulia_test_fuzz::run("client_msgpack", commands(Format::MessagePack), |frame| takes(Format::MessagePack, frame));
}

#[test]
fn fuzz_server_frames() {
    let replies = samples::replies().into_iter().map(|reply| Outbound::Reply { id: Some(1), reply });
    let all = replies.chain(samples::pushes().into_iter().map(Outbound::Push)).flat_map(|outbound| {
        [Format::Json, Format::MessagePack].map(|format| {
            let mut frame = Vec::new();
            encode_outbound(format, &outbound, &mut frame);
            frame
        })
    });
    let takes =
        |frame: &[u8]| decode_outbound(Format::Json, frame).or(decode_outbound(Format::MessagePack, frame)).is_ok();
    tertulia_test_fuzz::run("server_frames", all, takes);
}
