//! The socket's payloads in the OpenAPI document, so that one document describes all that clients send and receive.
//!
//! `x-socket` has `commands`, `replies` and `pushes`. Each maps a `type` to the schema of its `data`, or to `null`.

use serde_json::{Map, Value, json};
use tertulia_wire::client::{Command, MessageContent, PayloadVisitor, Push, Reply};
use utoipa::{
    ToSchema,
    openapi::{Components, Ref, RefOr, Schema},
};

/// Adds the payloads' schemas to the components, and returns the value of `x-socket`.
pub fn describe(components: &mut Components) -> Value {
    let mut payloads = Payloads::default();
    let mut kinds = |visit: fn(&mut Payloads)| {
        visit(&mut payloads);
        std::mem::take(&mut payloads.kinds)
    };
    let (commands, replies, pushes) =
        (kinds(Command::visit_payloads), kinds(Reply::visit_payloads), kinds(Push::visit_payloads));
    payloads.add::<MessageContent>();
    for (name, schema) in payloads.schemas {
        let known = components.schemas.entry(name.clone()).or_insert_with(|| schema.clone());
        debug_assert!(*known == schema, "REST and the socket have different schemas named {name}");
    }
    json!({ "commands": commands, "replies": replies, "pushes": pushes })
}

#[derive(Default)]
struct Payloads {
    kinds: Map<String, Value>,
    schemas: Vec<(String, RefOr<Schema>)>,
}

impl Payloads {
    fn add<T: ToSchema>(&mut self) -> Ref {
        self.schemas.push((T::name().into_owned(), T::schema()));
        T::schemas(&mut self.schemas);
        Ref::from_schema_name(T::name())
    }
}

impl PayloadVisitor for Payloads {
    fn bare(&mut self, kind: &'static str) {
        self.kinds.insert(kind.to_owned(), Value::Null);
    }

    fn payload<T: ToSchema>(&mut self, kind: &'static str) {
        let schema = json!(self.add::<T>());
        self.kinds.insert(kind.to_owned(), schema);
    }
}
