//! Runs a statement for many keys at once, whatever slots they are in.
//!
//! A statement is written for one key, with the parameters `$1`, `$2` and so on. [`for_keys`] rewrites it to take an array for
//! each. It must not name the table `event`, because it would then lock every partition.

use std::fmt::Write as _;

use bytes::{Bytes, BytesMut};
use deadpool_postgres::Object;
use tertulia_shard_map::{ConversationId, Epoch, Seq, Slot, UserId};
use tokio_postgres::{
    Row,
    types::{IsNull, ToSql, Type, to_sql_checked},
};
use uuid::Uuid;

use crate::store::{Store, StoreError, column, conversation_column, slot_column, user_column};

/// The value of one parameter.
#[derive(Debug, Clone)]
pub(in crate::store) enum Value {
    Int(i32),
    BigInt(Option<i64>),
    Id(Uuid),
    Flag(bool),
    Bytes(Bytes),
}

/// The parameters of a statement.
pub(in crate::store) type Key = Vec<Value>;

impl Value {
    const fn type_name(&self) -> &'static str {
        match self {
            Self::Int(_) => "int",
            Self::BigInt(_) => "bigint",
            Self::Id(_) => "uuid",
            Self::Flag(_) => "bool",
            Self::Bytes(_) => "bytea",
        }
    }

    /// A number beyond any counter is lowered, so that SQL can add to it.
    pub fn counter(number: Option<u64>) -> Self {
        Self::BigInt(number.map(|number| column(number.min(1 << 62))))
    }
}

impl From<UserId> for Value {
    fn from(user: UserId) -> Self {
        Self::Id(user_column(user))
    }
}

impl From<ConversationId> for Value {
    fn from(conversation: ConversationId) -> Self {
        Self::Id(conversation_column(conversation))
    }
}

impl From<Option<Seq>> for Value {
    fn from(seq: Option<Seq>) -> Self {
        Self::counter(seq.map(Seq::get))
    }
}

impl ToSql for Value {
    fn to_sql(&self, of: &Type, out: &mut BytesMut) -> Result<IsNull, Box<dyn std::error::Error + Sync + Send>> {
        match self {
            Self::Int(it) => it.to_sql_checked(of, out),
            Self::BigInt(it) => it.to_sql_checked(of, out),
            Self::Id(it) => it.to_sql_checked(of, out),
            Self::Flag(it) => it.to_sql_checked(of, out),
            Self::Bytes(it) => (&it[..]).to_sql_checked(of, out),
        }
    }

    fn accepts(_: &Type) -> bool {
        true
    }

    to_sql_checked!();
}

impl Store {
    /// A key that begins with this node's claim to the slot: slot, epoch, node and incarnation.
    pub(in crate::store) fn key(&self, (slot, epoch): (Slot, Epoch), rest: &[Value]) -> Key {
        let (node, incarnation) = self.writer_columns();
        let [epoch, node, incarnation] = [column(epoch.get()), node, incarnation].map(|it| Value::BigInt(Some(it)));
        [&[Value::Int(slot_column(slot)), epoch, node, incarnation], rest].concat()
    }
}

/// The statement for arrays of these types. Each row ends with the position of its key, from 1.
pub fn for_keys<'a>(sql: &str, types: impl IntoIterator<Item = &'a str>) -> String {
    let (mut arrays, mut names) = (Vec::new(), String::new());
    for (number, name) in (1..).zip(types) {
        arrays.push(format!("${number}::{name}[]"));
        write!(names, "p{number}, ").expect("a string grows");
    }
    let (arrays, of_key) = (arrays.join(", "), sql.replace('$', "key.p"));
    format!(
        "SELECT found.*, key.place FROM unnest({arrays}) WITH ORDINALITY AS key ({names}place) \
         CROSS JOIN LATERAL (SELECT * FROM ({of_key}) one OFFSET 0) found"
    )
}

/// The rows of each key, in order.
pub(in crate::store) async fn rows_of_each(
    client: &Object,
    sql: &str,
    keys: &[Key],
) -> Result<Vec<Vec<Row>>, StoreError> {
    let Some(first) = keys.first() else { return Ok(Vec::new()) };
    let statement = client.prepare_cached(&for_keys(sql, first.iter().map(Value::type_name))).await?;
    let arrays = (0..first.len()).map(|index| Vec::from_iter(keys.iter().map(|key| &key[index]))).collect::<Vec<_>>();
    let params = Vec::from_iter(arrays.iter().map(|array| array as &(dyn ToSql + Sync)));
    let mut found = vec![Vec::new(); keys.len()];
    for row in client.query(&statement, &params).await? {
        let place = usize::try_from(row.try_get::<_, i64>(row.len() - 1)? - 1).ok();
        place.and_then(|place| found.get_mut(place)).ok_or(StoreError::Unreadable("ordinality"))?.push(row);
    }
    Ok(found)
}
