//! Merges the configuration's layers into one tree, in which each value records its source.

use std::{collections::BTreeMap, fmt, ops::Range, path::Path, sync::Arc};

use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

use super::{ConfigError, Problem};

/// The source of a value.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ValueOrigin {
    /// A file as a whole.
    File(Arc<Path>),
    Line {
        file: Arc<Path>,
        /// Counted from 1.
        line: usize,
    },
    /// An environment variable, by its name.
    Variable(String),
    /// A `--set` flag, as given.
    Flag(String),
}

impl fmt::Display for ValueOrigin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::File(file) => file.display().fmt(f),
            Self::Line { file, line } => write!(f, "{}:{line}", file.display()),
            Self::Variable(name) => write!(f, "environment variable {name}"),
            Self::Flag(flag) => write!(f, "--set {flag}"),
        }
    }
}

#[derive(Debug, Clone)]
pub(super) struct Node {
    pub origin: ValueOrigin,
    pub value: Value,
}

#[derive(Debug, Clone)]
pub(super) enum Value {
    Table(BTreeMap<String, Node>),
    Array(Vec<Node>),
    Integer(i64),
    Float(f64),
    Boolean(bool),
    Text(String),
    /// Text from a variable or a flag, to be parsed as the key's type.
    Untyped(String),
}

pub(super) const ENV_PREFIX: &str = "TERTULIA__";
const ENV_SEPARATOR: &str = "__";

impl Node {
    pub fn parse(text: &str, file: &Arc<Path>) -> Result<Self, ConfigError> {
        let line_of = |span: Range<usize>| ValueOrigin::Line {
            file: file.clone(),
            line: text.as_bytes()[..span.start.min(text.len())].iter().filter(|byte| **byte == b'\n').count() + 1,
        };
        let root = DeTable::parse(text).map_err(|error| ConfigError {
            origin: error.span().map_or_else(|| ValueOrigin::File(file.clone()), line_of),
            problem: Problem::Syntax(error.message().trim().replace('\n', "; ")),
        })?;
        let value = table(root.get_ref(), &line_of)?;
        Ok(Self { origin: ValueOrigin::File(file.clone()), value })
    }

    /// Applies `TERTULIA__SECTION__KEY=value`. Other variables are ignored.
    pub fn overlay_variable(&mut self, name: &str, value: &str) -> Result<(), ConfigError> {
        let Some(path) = name.strip_prefix(ENV_PREFIX) else { return Ok(()) };
        let keys: Vec<String> = path.split(ENV_SEPARATOR).map(str::to_ascii_lowercase).collect();
        self.overlay(&keys, value, ValueOrigin::Variable(name.to_owned()))
    }

    /// Applies `section.key=value`.
    pub fn overlay_flag(&mut self, flag: &str) -> Result<(), ConfigError> {
        let origin = ValueOrigin::Flag(flag.to_owned());
        let Some((path, value)) = flag.split_once('=') else {
            return Err(ConfigError { origin, problem: Problem::NotAnAssignment });
        };
        let keys: Vec<String> = path.trim().split('.').map(str::to_owned).collect();
        self.overlay(&keys, value.trim(), origin)
    }

    fn overlay(&mut self, keys: &[String], value: &str, origin: ValueOrigin) -> Result<(), ConfigError> {
        let mut node = self;
        for (depth, key) in keys.iter().enumerate() {
            let Value::Table(table) = &mut node.value else {
                return Err(ConfigError { origin, problem: Problem::NotASection(keys[..depth].join(".")) });
            };
            let empty = || Node { origin: origin.clone(), value: Value::Table(BTreeMap::new()) };
            node = table.entry(key.clone()).or_insert_with(empty);
        }
        let value = inline_table(value, &origin).unwrap_or_else(|| Value::Untyped(value.to_owned()));
        *node = Node { origin, value };
        Ok(())
    }

    /// The source of a dotted path's value, or of its deepest existing part.
    pub fn origin_of(&self, path: &str) -> &ValueOrigin {
        let mut node = self;
        for key in path.split('.') {
            let Value::Table(table) = &node.value else { break };
            let Some(next) = table.get(key) else { break };
            node = next;
        }
        &node.origin
    }
}

/// `{ key = value, … }`, as in a file.
fn inline_table(text: &str, origin: &ValueOrigin) -> Option<Value> {
    let parsed = DeValue::parse(text).ok()?;
    match parsed.get_ref() {
        DeValue::Table(inner) if !inner.is_empty() => table(inner, &|_| origin.clone()).ok(),
        _ => None,
    }
}

fn table(table: &DeTable<'_>, line_of: &impl Fn(Range<usize>) -> ValueOrigin) -> Result<Value, ConfigError> {
    let entry = |(key, value): (&Spanned<std::borrow::Cow<'_, str>>, &Spanned<DeValue<'_>>)| {
        // Use the key's line, because a table's span may be the header of one of its subsections.
        let origin = line_of(key.span());
        let value = convert(value.get_ref(), &origin, line_of)?;
        Ok((key.get_ref().clone().into_owned(), Node { origin, value }))
    };
    Ok(Value::Table(table.iter().map(entry).collect::<Result<_, ConfigError>>()?))
}

fn convert(
    value: &DeValue<'_>,
    origin: &ValueOrigin,
    line_of: &impl Fn(Range<usize>) -> ValueOrigin,
) -> Result<Value, ConfigError> {
    let refuse = |text: &str| ConfigError {
        origin: origin.clone(),
        problem: Problem::Syntax(format!("the number {text} is out of range")),
    };
    Ok(match value {
        DeValue::String(text) => Value::Text(text.clone().into_owned()),
        DeValue::Integer(number) => {
            Value::Integer(i64::from_str_radix(number.as_str(), number.radix()).map_err(|_| refuse(number.as_str()))?)
        }
        DeValue::Float(number) => Value::Float(number.as_str().parse().map_err(|_| refuse(number.as_str()))?),
        DeValue::Boolean(value) => Value::Boolean(*value),
        DeValue::Datetime(value) => Value::Text(value.to_string()),
        DeValue::Array(items) => {
            let item = |item: &Spanned<DeValue<'_>>| {
                let origin = line_of(item.span());
                let value = convert(item.get_ref(), &origin, line_of)?;
                Ok(Node { origin, value })
            };
            Value::Array(items.iter().map(item).collect::<Result<_, ConfigError>>()?)
        }
        DeValue::Table(inner) => table(inner, line_of)?,
    })
}
