//! The deserializer. Its generic methods are compiled for each type, so they only dispatch: the work is in the others.

use std::io;

use rmp::Marker;
use serde::{
    Deserialize, Deserializer,
    de::{DeserializeSeed, EnumAccess, MapAccess, SeqAccess, VariantAccess, Visitor},
};

use super::{
    Error, Read,
    token::{Token, TokenError, take_token, take_value},
};

const NIL: u8 = 0xc0;

/// `STRUCT_MAPS`: whether a struct may be a map, besides an array.
pub struct Reader<'de, const STRUCT_MAPS: bool> {
    rest: &'de [u8],
    depth_left: u16,
    is_human_readable: bool,
}

/// The values of an array, or the entries of a map.
struct Items<'a, 'de, const STRUCT_MAPS: bool> {
    reader: &'a mut Reader<'de, STRUCT_MAPS>,
    count: u32,
    left: u32,
}

/// A variant is its name alone, or a map from its name to its value.
struct Variant<'a, 'de, const STRUCT_MAPS: bool> {
    reader: &'a mut Reader<'de, STRUCT_MAPS>,
    has_value: bool,
}

impl From<TokenError> for Error {
    fn from(error: TokenError) -> Self {
        match error {
            TokenError::Truncated => Self::InvalidDataRead(io::ErrorKind::UnexpectedEof.into()),
            TokenError::ReservedMarker => Self::TypeMismatch(Marker::Reserved),
        }
    }
}

fn mismatch(value: &[u8]) -> Error {
    value.first().map_or_else(|| TokenError::Truncated.into(), |&marker| Error::TypeMismatch(Marker::from_u8(marker)))
}

impl<'de, const STRUCT_MAPS: bool> Reader<'de, STRUCT_MAPS> {
    pub const fn new(bytes: &'de [u8], depth_max: u16) -> Self {
        Self { rest: bytes, depth_left: depth_max, is_human_readable: false }
    }

    pub const fn human_readable(self) -> Self {
        Self { is_human_readable: true, ..self }
    }

    pub fn read<T: Deserialize<'de>>(mut self) -> Result<Read<T>, Error> {
        Ok(Read { value: T::deserialize(&mut self)?, trailing_bytes: self.rest.len() })
    }

    fn is_at_map(&self) -> bool {
        matches!(self.rest.first(), Some(0x80..=0x8f | 0xde | 0xdf))
    }

    fn take_if(&mut self, byte: u8) -> bool {
        let after = self.rest.strip_prefix(&[byte]);
        self.rest = after.unwrap_or(self.rest);
        after.is_some()
    }

    fn array(&mut self) -> Result<Items<'_, 'de, STRUCT_MAPS>, Error> {
        let start = self.rest;
        let Token::Array(count) = take_token(&mut self.rest)? else { return Err(mismatch(start)) };
        self.enter(count)
    }

    fn map(&mut self) -> Result<Items<'_, 'de, STRUCT_MAPS>, Error> {
        let start = self.rest;
        let Token::Map(count) = take_token(&mut self.rest)? else { return Err(mismatch(start)) };
        self.enter(count)
    }

    fn enter(&mut self, count: u32) -> Result<Items<'_, 'de, STRUCT_MAPS>, Error> {
        if count as usize > self.rest.len() {
            return Err(TokenError::Truncated.into());
        }
        self.depth_left = self.depth_left.checked_sub(1).filter(|left| *left > 0).ok_or(Error::DepthLimitExceeded)?;
        Ok(Items { reader: self, count, left: count })
    }

    fn variant(&mut self) -> Result<Variant<'_, 'de, STRUCT_MAPS>, Error> {
        let has_value = self.is_at_map();
        if has_value && let Token::Map(count @ (0 | 2..)) = take_token(&mut self.rest)? {
            return Err(Error::LengthMismatch(count));
        }
        Ok(Variant { reader: self, has_value })
    }

    /// The name of a field or a variant, or else its index.
    fn identifier(&mut self) -> Result<Result<&'de str, u64>, Error> {
        let start = self.rest;
        match take_token(&mut self.rest)? {
            Token::Text(name) | Token::Bytes(name) => str::from_utf8(name).map(Ok).map_err(Error::Utf8Error),
            Token::Unsigned(index) => Ok(Err(index)),
            _ => Err(mismatch(start)),
        }
    }

    fn scalar<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value, Error> {
        let start = self.rest;
        match take_token(&mut self.rest)? {
            Token::Nil => visitor.visit_unit(),
            Token::Bool(value) => visitor.visit_bool(value),
            Token::Unsigned(value) => visitor.visit_u64(value),
            Token::Signed(value) => visitor.visit_i64(value),
            _ => Err(mismatch(start)),
        }
    }

    fn text_or_bytes<V: Visitor<'de>>(&mut self, visitor: V) -> Result<V::Value, Error> {
        let start = self.rest;
        match take_token(&mut self.rest)? {
            Token::Text(bytes) => match str::from_utf8(bytes) {
                Ok(text) => visitor.visit_borrowed_str(text),
                Err(_) => visitor.visit_borrowed_bytes(bytes),
            },
            Token::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
            Token::Array(count) => self.enter(count)?.visit_seq(visitor),
            _ => Err(mismatch(start)),
        }
    }
}

impl<'de, const STRUCT_MAPS: bool> Items<'_, 'de, STRUCT_MAPS> {
    fn visit_seq<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        let visited = visitor.visit_seq(&mut self);
        if visited.is_ok() && !self.leave() { Err(self.excess()) } else { visited }
    }

    fn visit_map<V: Visitor<'de>>(mut self, visitor: V) -> Result<V::Value, Error> {
        let visited = visitor.visit_map(&mut self);
        if visited.is_ok() && !self.leave() { Err(self.excess()) } else { visited }
    }

    /// Returns whether all items were read.
    const fn leave(&mut self) -> bool {
        self.reader.depth_left += 1;
        self.left == 0
    }

    const fn excess(&self) -> Error {
        Error::LengthMismatch(self.count - self.left)
    }
}

/// Defines methods of `Deserializer` that all do the same.
macro_rules! forward {
    ($to:ident: $($method:ident)*) => {
        $(fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.$to(visitor)
        })*
    };
}

impl<'de, const STRUCT_MAPS: bool> Deserializer<'de> for &mut Reader<'de, STRUCT_MAPS> {
    type Error = Error;

    forward!(scalar: deserialize_bool deserialize_unit deserialize_u8 deserialize_u16 deserialize_u32 deserialize_u64);
    forward!(scalar: deserialize_i8 deserialize_i16 deserialize_i32 deserialize_i64);
    forward!(text_or_bytes: deserialize_char deserialize_str deserialize_string deserialize_bytes deserialize_byte_buf);
    forward!(deserialize_any: deserialize_f32 deserialize_f64);

    fn is_human_readable(&self) -> bool {
        self.is_human_readable
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let mut general = rmp_serde::Deserializer::from_read_ref(take_value(&mut self.rest)?);
        general.set_max_depth(self.depth_left.into());
        match self.is_human_readable {
            true => general.with_human_readable().deserialize_any(visitor),
            false => general.deserialize_any(visitor),
        }
    }

    fn deserialize_i128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        rmp_serde::Deserializer::from_read_ref(take_value(&mut self.rest)?).deserialize_i128(visitor)
    }

    fn deserialize_u128<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        rmp_serde::Deserializer::from_read_ref(take_value(&mut self.rest)?).deserialize_u128(visitor)
    }

    fn deserialize_ignored_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        take_value(&mut self.rest)?;
        visitor.visit_unit()
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.take_if(NIL) { visitor.visit_none() } else { visitor.visit_some(self) }
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        const EMPTY_ARRAY: u8 = 0x90;
        if self.take_if(EMPTY_ARRAY) { visitor.visit_unit() } else { self.scalar(visitor) }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.array()?.visit_seq(visitor)
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.array()?.visit_seq(visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(self, _: &str, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.array()?.visit_seq(visitor)
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.map()?.visit_map(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        if STRUCT_MAPS && self.is_at_map() { self.map()?.visit_map(visitor) } else { self.array()?.visit_seq(visitor) }
    }

    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        visitor.visit_enum(self.variant()?)
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.identifier()? {
            Ok(name) => visitor.visit_str(name),
            Err(index) => visitor.visit_u64(index),
        }
    }
}

impl<'de, const STRUCT_MAPS: bool> SeqAccess<'de> for Items<'_, 'de, STRUCT_MAPS> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<Option<T::Value>, Error> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        match seed.deserialize(&mut *self.reader) {
            Ok(value) => Ok(Some(value)),
            Err(error) => Err(error),
        }
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left as usize)
    }
}

impl<'de, const STRUCT_MAPS: bool> MapAccess<'de> for Items<'_, 'de, STRUCT_MAPS> {
    type Error = Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(&mut self, seed: K) -> Result<Option<K::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, Error> {
        seed.deserialize(&mut *self.reader)
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left as usize)
    }
}

impl<'de, const STRUCT_MAPS: bool> EnumAccess<'de> for Variant<'_, 'de, STRUCT_MAPS> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<V: DeserializeSeed<'de>>(self, seed: V) -> Result<(V::Value, Self), Error> {
        Ok((seed.deserialize(&mut *self.reader)?, self))
    }
}

impl<'a, 'de, const STRUCT_MAPS: bool> Variant<'a, 'de, STRUCT_MAPS> {
    fn value(self) -> Result<&'a mut Reader<'de, STRUCT_MAPS>, Error> {
        if self.has_value { Ok(self.reader) } else { Err(Error::Syntax("the variant needs a value".to_owned())) }
    }
}

impl<'de, const STRUCT_MAPS: bool> VariantAccess<'de> for Variant<'_, 'de, STRUCT_MAPS> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        if !self.has_value || self.reader.take_if(NIL) { Ok(()) } else { Err(mismatch(self.reader.rest)) }
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(self.value()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, length: usize, visitor: V) -> Result<V::Value, Error> {
        self.value()?.deserialize_tuple(length, visitor)
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: &'static [&'static str], visitor: V) -> Result<V::Value, Error> {
        self.value()?.deserialize_struct("", fields, visitor)
    }
}
