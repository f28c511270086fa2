//! Cuts MessagePack into tokens, without recursion and without trusting a declared length.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Token<'a> {
    Nil,
    Bool(bool),
    Unsigned(u64),
    Signed(i64),
    /// Not checked for UTF-8.
    Text(&'a [u8]),
    Bytes(&'a [u8]),
    /// This many values follow.
    Array(u32),
    /// This many keys follow, each with a value.
    Map(u32),
    /// A float or an extension.
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TokenError {
    Truncated,
    /// The byte 0xc1.
    ReservedMarker,
}

/// Takes one token off the front.
pub fn take_token<'a>(rest: &mut &'a [u8]) -> Result<Token<'a>, TokenError> {
    let [marker] = take_array(rest)?;
    Ok(match marker {
        0x00..=0x7f => Token::Unsigned(marker.into()),
        0x80..=0x8f => Token::Map((marker & 0x0f).into()),
        0x90..=0x9f => Token::Array((marker & 0x0f).into()),
        0xa0..=0xbf => Token::Text(take(rest, (marker & 0x1f).into())?),
        0xc0 => Token::Nil,
        0xc1 => return Err(TokenError::ReservedMarker),
        0xc2 | 0xc3 => Token::Bool(marker == 0xc3),
        0xc4..=0xc6 => Token::Bytes(take_sized(rest, marker - 0xc4, 0)?),
        // Extensions have a type byte before their data.
        0xc7..=0xc9 => take_sized(rest, marker - 0xc7, 1).map(|_| Token::Other)?,
        0xca | 0xcb => take(rest, 4 << (marker - 0xca)).map(|_| Token::Other)?,
        0xcc..=0xcf => Token::Unsigned(take_number(rest, marker - 0xcc)?),
        0xd0 => Token::Signed(i8::from_be_bytes(take_array(rest)?).into()),
        0xd1 => Token::Signed(i16::from_be_bytes(take_array(rest)?).into()),
        0xd2 => Token::Signed(i32::from_be_bytes(take_array(rest)?).into()),
        0xd3 => Token::Signed(i64::from_be_bytes(take_array(rest)?)),
        0xd4..=0xd8 => take(rest, (1 << (marker - 0xd4)) + 1).map(|_| Token::Other)?,
        0xd9..=0xdb => Token::Text(take_sized(rest, marker - 0xd9, 0)?),
        0xdc | 0xdd => Token::Array(take_number(rest, marker - 0xdb)? as u32),
        0xde | 0xdf => Token::Map(take_number(rest, marker - 0xdd)? as u32),
        0xe0..=0xff => Token::Signed(marker.cast_signed().into()),
    })
}

/// Takes one whole value off the front.
pub fn take_value<'a>(rest: &mut &'a [u8]) -> Result<&'a [u8], TokenError> {
    let start = *rest;
    let mut pending = 1_u64;
    while pending > 0 {
        pending -= 1;
        match take_token(rest)? {
            Token::Array(items) => pending += u64::from(items),
            Token::Map(entries) => pending += 2 * u64::from(entries),
            _ => {}
        }
        // Each value takes a byte at least: a list cannot declare more items than there are bytes.
        if pending > rest.len() as u64 {
            return Err(TokenError::Truncated);
        }
    }
    Ok(&start[..start.len() - rest.len()])
}

/// Takes a length, then that many bytes and `extra` more.
fn take_sized<'a>(rest: &mut &'a [u8], log2_bytes: u8, extra: u64) -> Result<&'a [u8], TokenError> {
    let length = take_number(rest, log2_bytes)?;
    take(rest, length + extra)
}

fn take_number(rest: &mut &[u8], log2_bytes: u8) -> Result<u64, TokenError> {
    Ok(match log2_bytes {
        0 => u8::from_be_bytes(take_array(rest)?).into(),
        1 => u16::from_be_bytes(take_array(rest)?).into(),
        2 => u32::from_be_bytes(take_array(rest)?).into(),
        _ => u64::from_be_bytes(take_array(rest)?),
    })
}

fn take_array<const BYTES: usize>(rest: &mut &[u8]) -> Result<[u8; BYTES], TokenError> {
    let (taken, after) = rest.split_first_chunk().ok_or(TokenError::Truncated)?;
    *rest = after;
    Ok(*taken)
}

fn take<'a>(rest: &mut &'a [u8], bytes: u64) -> Result<&'a [u8], TokenError> {
    let bytes = usize::try_from(bytes).map_err(|_| TokenError::Truncated)?;
    let (taken, after) = rest.split_at_checked(bytes).ok_or(TokenError::Truncated)?;
    *rest = after;
    Ok(taken)
}
