//! `rmp-serde` is the oracle: the reader takes all that it writes, and nothing that it refuses.

use std::{assert_matches, collections::BTreeMap};

use bytes::Bytes;
use serde::{Deserialize, Serialize};

use super::*;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Sample {
    numbers: (u8, u16, u32, u64, i8, i16, i32, i64, u128),
    is_set: bool,
    text: Option<String>,
    bytes: Bytes,
    shapes: Vec<Shape>,
    names: BTreeMap<u32, Name>,
    anything: serde_json::Value,
    unit: Unit,
    #[serde(default)]
    later: u32,
}

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Name(String);

#[derive(Debug, PartialEq, Serialize, Deserialize)]
struct Unit;

#[derive(Debug, PartialEq, Serialize, Deserialize)]
enum Shape {
    Bare,
    One(Option<u32>),
    Two(char, ()),
    Named { width: u32 },
}

/// The sizes reach every width of a length and of an integer.
fn samples() -> impl Iterator<Item = Sample> {
    [0_u32, 1, 31, 200, 70_000].into_iter().map(|size| {
        let (length, negative) = (size as usize, -i64::from(size));
        Sample {
            numbers: (
                200,
                size as u16,
                size,
                u64::MAX >> (size % 64),
                -3,
                -200,
                negative as i32,
                negative << 40,
                1 << 100,
            ),
            is_set: size % 2 == 1,
            text: (size > 0).then(|| "ñ".repeat(length)),
            bytes: vec![0xc1; length].into(),
            shapes: vec![Shape::Bare, Shape::One(None), Shape::Two('ñ', ()), Shape::Named { width: size }],
            names: (0..size.min(20)).map(|key| (key, Name("a".repeat(key as usize)))).collect(),
            anything: serde_json::json!({ "list": vec![1.5; length], "null": null }),
            unit: Unit,
            later: size,
        }
    })
}

fn encodings(sample: &Sample) -> [Vec<u8>; 2] {
    [rmp_serde::to_vec(sample).unwrap(), rmp_serde::to_vec_named(sample).unwrap()]
}

#[test]
fn every_sample_value_round_trips_in_array_and_map_encoding() {
    for sample in samples() {
        let [array, map] = encodings(&sample);
        for read in [read_arrays::<Sample>(&array), read(&array), read(&map)] {
            assert_eq!(read.unwrap().whole().as_ref(), Some(&sample));
        }
        assert!(read_arrays::<Sample>(&map).is_err());
        assert_eq!(read::<Sample>(&[&map[..], b"ab"].concat()).unwrap().trailing_bytes, 2);
    }
}

#[test]
fn a_value_that_is_cut_short_or_has_an_item_too_many_is_refused() {
    for bytes in encodings(&samples().nth(1).unwrap()) {
        assert!((0..bytes.len()).all(|length| read::<Sample>(&bytes[..length]).is_err()));
    }
    assert_matches!(read::<(u8, u8)>(b"\x93\x01\x02\x03"), Err(Error::LengthMismatch(2)));
}

#[test]
fn nesting_is_bounded() {
    #[derive(Debug, Deserialize)]
    struct Nest(#[expect(dead_code, reason = "only its depth matters")] Vec<Nest>);

    let nested = |depth| [vec![0x91; depth], vec![0x90]].concat();
    assert!(read::<Nest>(&nested(60)).is_ok());
    assert_matches!(read::<Nest>(&nested(100_000)), Err(Error::DepthLimitExceeded));
    assert_matches!(read::<serde_json::Value>(&nested(100_000)), Err(Error::DepthLimitExceeded));
}

#[test]
fn fuzz_msgpack_reader() {
    let seeds = samples().take(3).flat_map(|sample| encodings(&sample));
    tertulia_test_fuzz::run("msgpack_reader", seeds, |bytes| {
        let Ok(ours) = read::<Sample>(bytes) else { return false };
        assert_eq!(rmp_serde::from_slice::<Sample>(bytes).unwrap(), ours.value);
        true
    });
}
