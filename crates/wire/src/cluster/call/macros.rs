//! Turns the rows of a table into an enum, its rules, and a request type for each row.

/// The [module's documentation](super) explains a row. `in Call::Variant` makes the enum a family.
macro_rules! calls {
    (
        $(#[$enum_meta:meta])*
        pub enum $calls:ident $(in Call::$family:ident)? {$(
            $(#[$meta:meta])*
            $call:ident
            $(($payload:ident: $outer:ident $(<$inner:ty>)? $(as $wrapper:ident)?))?
            $({ $($(#[$field_meta:meta])* $field:ident: $field_type:ty),+ $(,)? })?
            $(-> $answers:ident $(::$answer:ident $(($($content:tt)+))? $({ $($fields:tt)+ })?)?)?
            $(as $name:literal)?
            => $rules:tt
        )+}
    ) => {
        $(#[$enum_meta])*
        #[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
        pub enum $calls {$(
            $(#[$meta])*
            $call $(($outer $(<$inner>)?))? $({ $($(#[$field_meta])* $field: $field_type),+ })?,
        )+}

        #[allow(unused_variables, reason = "each rule uses only some of a call's fields")]
        impl $calls {
            /// The kinds of peers that may make this call.
            pub fn callers(&self) -> Callers {
                match self {
                    $(Self::$call $(($payload))? $({ $($field),+ })? => rule!(callers $rules $($payload)?),)+
                }
            }

            /// The lowest cluster level at which a router or a worker makes this call.
            pub fn level(&self) -> Level {
                match self {
                    $(Self::$call $(($payload))? $({ $($field),+ })? => rule!(level $rules $($payload)?),)+
                }
            }

            /// The rate limit that a router applies to this call, if any.
            pub fn rate(&self) -> Option<Rate> {
                match self {
                    $(Self::$call $(($payload))? $({ $($field),+ })? => rule!(rate $rules $($payload)?),)+
                }
            }

            /// The users with external (non-ULID) ids that this call may write to a store for the first time.
            pub fn mapped_users(&self) -> Vec<UserId> {
                match self {
                    $(Self::$call $(($payload))? $({ $($field),+ })? => rule!(mapped_users $rules $($payload)?),)+
                }
            }
        }

        names_or_family!($calls $(in $family)?; $($call $(= $name)?,)+);

        $(request!(
            $rules $calls::$call
            [$($outer $(<$inner>)? $(as $wrapper)?)? $({ $($field: $field_type),+ })?]
            [$($answers $(::$answer $(($($content)+))? $({ $($fields)+ })?)?)?]
        );)+
    };
}

/// Expands to one of a row's rules: `callers`, `level`, `rate` or `mapped_users`. For a row that wraps a family of
/// calls, it asks the wrapped call.
macro_rules! rule {
    ($method:ident family $call:ident) => { $call.$method() };
    (callers { from: $from:expr, $($rest:tt)* } $($call:ident)?) => { $from };
    (level { from: $from:expr, level: $level:expr, $($rest:tt)* } $($call:ident)?) => { $level };
    (level $rules:tt $($call:ident)?) => { Level::ZERO };
    ($method:ident { from: $from:expr, $(level: $level:expr,)? rate: $rate:expr, users: $users:expr $(,)? } $($call:ident)?) => {
        rule!(@$method $rate, $users)
    };
    (@rate $rate:expr, $users:expr) => { $rate };
    (@mapped_users $rate:expr, $users:expr) => { mapped($users) };
}

/// Generates the code that differs between the two kinds of table. For `Call` itself, that is `CallKind` with each
/// row's name. For a family, an enum of calls nested in one variant of `Call`, it is the conversion into that variant.
macro_rules! names_or_family {
    ($calls:ident; $($call:ident = $name:literal,)+) => {
        /// The kind of a [`Call`], for labels and logs.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum CallKind {
            $($call,)+
        }

        impl CallKind {
            pub const COUNT: usize = [$($name,)+].len();

            pub const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$call => $name,)+
                }
            }
        }

        impl $calls {
            pub const fn kind(&self) -> CallKind {
                match self {
                    $(Self::$call { .. } => CallKind::$call,)+
                }
            }
        }
    };
    ($calls:ident in $family:ident; $($call:ident,)+) => {
        impl From<$calls> for Call {
            #[allow(clippy::useless_conversion, reason = "only some families are boxed")]
            fn from(call: $calls) -> Self {
                Self::$family(call.into())
            }
        }
    };
}

/// Defines a row's request type, unless its payload is one, and implements `Request` for it.
macro_rules! request {
    (family $calls:ident::$call:ident $payload:tt []) => {};
    ($rules:tt $calls:ident::$call:ident [] $answer:tt) => {
        #[derive(Debug, Clone)]
        pub struct $call;
        request!(@impl $call, $calls, $call => $calls::$call, $answer);
    };
    ($rules:tt $calls:ident::$call:ident [{ $($field:ident: $type:ty),+ }] $answer:tt) => {
        #[derive(Debug, Clone)]
        pub struct $call {
            $(pub $field: $type,)+
        }
        request!(@impl $call, $calls, $call { $($field),+ } => $calls::$call { $($field),+ }, $answer);
    };
    ($rules:tt $calls:ident::$call:ident [$outer:ident $(<$inner:ty>)? as $wrapper:ident] $answer:tt) => {
        #[derive(Debug, Clone)]
        pub struct $wrapper(pub $outer $(<$inner>)?);
        request!(@impl $wrapper, $calls, $wrapper(it) => $calls::$call(it), $answer);
    };
    ($rules:tt $calls:ident::$call:ident [Box<$payload:ty>] $answer:tt) => {
        request!(@impl $payload, $calls, it => $calls::$call(Box::new(it)), $answer);
    };
    ($rules:tt $calls:ident::$call:ident [$payload:ident] $answer:tt) => {
        request!(@impl $payload, $calls, it => $calls::$call(it), $answer);
    };
    (@impl $request:ty, $calls:ident, $parts:pat => $call:expr, [$($answer:tt)+]) => {
        impl Request for $request {
            type Enum = $calls;

            fn into_enum(self) -> $calls {
                let $parts = self;
                $call
            }

            answer!($($answer)+);
        }
    };
}

/// Generates the items of a `Request` implementation that pack and unpack its answer.
macro_rules! answer {
    ($answers:ident) => {
        answer!(@items $answers, $answers, it => it, it => it);
    };
    ($answers:ident::$variant:ident) => {
        answer!(@items $answers, (), () => $answers::$variant, $answers::$variant => ());
    };
    ($answers:ident::$variant:ident(Box<$type:ty>)) => {
        answer!(@items $answers, $type, it => $answers::$variant(Box::new(it)), $answers::$variant(it) => *it);
    };
    ($answers:ident::$variant:ident($type:ty)) => {
        answer!(@items $answers, $type, it => $answers::$variant(it), $answers::$variant(it) => it);
    };
    ($answers:ident::$variant:ident { $field:ident: $type:ty }) => {
        answer!(@items $answers, $type, $field => $answers::$variant { $field }, $answers::$variant { $field } => $field);
    };
    ($answers:ident::$variant:ident { $($field:ident: $type:ty),+ }) => {
        answer!(
            @items $answers, ($($type),+),
            ($($field),+) => $answers::$variant { $($field),+ },
            $answers::$variant { $($field),+ } => ($($field),+)
        );
    };
    (@items $answers:ident, $type:ty, $content:pat => $packed:expr, $variant:pat => $unpacked:expr) => {
        type Reply = $type;

        fn answer($content: $type) -> CallReply {
            ReplyFamily::pack($packed)
        }

        #[allow(unreachable_patterns, reason = "some calls take every variant")]
        fn read_answer(answer: CallReply) -> Result<$type, UnexpectedReply> {
            match <$answers as ReplyFamily>::unpack(answer)? {
                $variant => Ok($unpacked),
                _ => Err(UnexpectedReply),
            }
        }
    };
}

/// Names the variant of `CallReply` that holds a family's answers.
macro_rules! family_answers {
    (CallReply::$variant:ident(Box<$answers:ty>)) => {
        family_answers!($variant, $answers, it => Box::new(it), *it);
    };
    (CallReply::$variant:ident($answers:ty)) => {
        family_answers!($variant, $answers, it => it, it);
    };
    ($variant:ident, $answers:ty, $it:ident => $packed:expr, $unpacked:expr) => {
        impl ReplyFamily for $answers {
            fn pack(self) -> CallReply {
                let $it = self;
                CallReply::$variant($packed)
            }

            fn unpack(answer: CallReply) -> Result<Self, UnexpectedReply> {
                if let CallReply::$variant($it) = answer { Ok($unpacked) } else { Err(UnexpectedReply) }
            }
        }
    };
}
