use futures_util::FutureExt;
use tokio::io::{AsyncReadExt, duplex};

use super::*;

fn messages(texts: &[&'static str]) -> Fetched {
    Fetched::Messages(texts.iter().map(|text| Bytes::from(*text)).collect())
}

fn inbound(text: &str) -> ClientFrames {
    let mut inbound = ClientFrames::default();
    inbound.text(text.as_bytes());
    inbound
}

#[tokio::test]
async fn a_poll_gets_whole_messages_without_pings_and_then_the_close_code() {
    let (pipe, mut end) = Pipe::new();
    end.write_all(b"\x89\x00\x01\x02ab\x8a\x00\x80\x01").await.unwrap();
    assert_eq!(pipe.fetch(9).now_or_never(), None, "a byte is missing");
    end.write_all(b"c\x81\x01d\x81\x01e\x88\x02\x03\xe9").await.unwrap();
    assert_eq!(pipe.fetch(2).await, messages(&["abc", "d"]));
    assert_eq!(pipe.fetch(2).await, messages(&["e"]));
    assert_eq!(pipe.fetch(2).await, Fetched::Ended(Some(1001)));
}

#[tokio::test]
async fn writes_wait_at_the_bound_but_one_large_message_gets_through() {
    let (pipe, mut end) = Pipe::new();
    let length = 5 * WAITING_BYTES;
    let large = [&[0x81, 127][..], &(length as u64).to_be_bytes(), &vec![b'x'; length]].concat();
    end.write_all(&large).now_or_never().unwrap().unwrap();
    assert!(end.write_all(b"\x81\x01a").now_or_never().is_none());
    assert_eq!(pipe.fetch(9).await, Fetched::Messages(vec![vec![b'x'; length].into()]));
    end.write_all(b"\x81\x01a").now_or_never().unwrap().unwrap();
}

#[tokio::test]
async fn a_client_waits_until_the_session_has_read_its_earlier_messages() {
    let (pipe, mut end) = Pipe::new();
    pipe.send(inbound("a")).await.unwrap();
    assert!(pipe.send(inbound("b")).now_or_never().is_none());
    end.read_exact(&mut [0; 7]).await.unwrap();
    pipe.send(inbound("b")).await.unwrap();
    drop(end);
    assert_eq!(pipe.send(inbound("c")).await, Err(PipeClosed::Ended));
}

#[tokio::test]
async fn an_upgrade_in_the_middle_of_a_frame_loses_no_byte_in_either_direction() {
    let ((pipe, mut end), (mut client, socket)) = (Pipe::new(), duplex(64));
    end.write_all(b"\x81\x03a").await.unwrap();
    pipe.send(inbound("x")).await.unwrap();
    assert!(pipe.probe() && !pipe.probe());
    assert_eq!(pipe.fetch(9).await, Fetched::Upgrading);
    pipe.upgrade(Box::new(socket)).await.unwrap();
    assert_eq!(pipe.send(inbound("late")).await, Err(PipeClosed::Upgraded));
    end.write_all(b"bc").await.unwrap();
    client.write_all(b"y").await.unwrap();
    let mut read = [0; 8];
    end.read_exact(&mut read).await.unwrap();
    assert_eq!(&read[6..], b"xy");
    drop(end);
    let mut all = Vec::new();
    client.read_to_end(&mut all).await.unwrap();
    assert_eq!(all, b"\x81\x03abc");
}
