//! A macro that defines individually settable fields once, for both the state and its change.

/// Generates two structs from one list of fields. The *state* has every field, and ignores unknown ones from later
/// releases. In the *change*, every field is optional and an unknown one is refused. A field is written as
///
/// ```text
/// name: Type = its default[, since LEVEL][, checked by a function]
///     [, described as its schema in a change][, omitted if "a function"];
/// ```
///
/// Fields that no client sets directly go between the braces of the state.
macro_rules! fields {
    (
        $(#[doc = $state_doc:tt])* state $state:ident { $( $(#[$($own_attribute:tt)*])* $own:ident: $own_type:ident $(<$item:ident>)?, )* }
        $(#[doc = $change_doc:tt])* change $change:ident at $path:literal;
        $( $(#[doc = $doc:tt])* $name:ident: $type:ident $(<$element:ident>)? = $default:expr $(, since $level:expr)?
            $(, checked by $check:path)? $(, described as $schema:ident)? $(, omitted if $is_unset:tt)?; )*
    ) => {
        $(#[doc = $state_doc])*
        #[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
        #[serde(default)]
        pub struct $state {
            $( $(#[$($own_attribute)*])* pub $own: $own_type $(<$item>)?, )*
            $(
                $(#[doc = $doc])* $(#[serde(skip_serializing_if = $is_unset)])?
                pub $name: $type $(<$element>)?,
            )*
        }

        impl Default for $state {
            fn default() -> Self {
                Self {
                    $( $own: Default::default(), )*
                    $( $name: $default, )*
                }
            }
        }

        $(#[doc = $change_doc])*
        #[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
        #[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
        #[serde(deny_unknown_fields)]
        pub struct $change {
            $(
                $(#[doc = $doc])*
                $(#[cfg_attr(feature = "openapi", schema(value_type = Option<$schema>))])?
                #[serde(skip_serializing_if = "Option::is_none")]
                pub $name: Option<$type $(<$element>)?>,
            )*
        }

        impl $change {
            pub fn is_empty(&self) -> bool {
                *self == Self::default()
            }

            /// The lowest cluster level that accepts this change.
            pub fn level(&self) -> tertulia_shard_map::Level {
                let levels: &[Option<_>] = &[$($( self.$name.is_some().then_some($level), )?)*];
                levels.iter().flatten().max().copied().unwrap_or_default()
            }

            pub fn validate(&self) -> Result<(), $crate::errors::ErrorReply> {
                $($( if let Some(value) = &self.$name {
                    $check(&concat!($path, stringify!($name)).replace("r#", ""), value)?;
                } )?)*
                Ok(())
            }

            /// Applies the change, and returns the names of the fields whose values changed.
            pub fn apply(&self, state: &mut $state) -> Vec<&'static str> {
                let mut changed = Vec::new();
                $( if let Some(value) = self.$name.as_ref().filter(|value| **value != state.$name) {
                    state.$name.clone_from(value);
                    changed.push(stringify!($name).trim_start_matches("r#"));
                } )*
                changed
            }

            /// Merges an earlier change and this one into one.
            #[must_use]
            pub fn after(self, earlier: Self) -> Self {
                Self { $( $name: self.$name.or(earlier.$name), )* }
            }
        }
    };
}
pub(crate) use fields;
