//! Who may set each of a conversation's settings. The owner's checks, the scopes of API keys and the reference follow from this.

/// Who may set a setting in one kind of conversation. The back end may set whatever a user may.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Setter {
    /// Both users of a direct conversation. In a group, those with the role in `who_changes`.
    Members,
    /// Like `Members`, but only admins and owners.
    Admins,
    BackEnd,
    /// Nobody, because this kind of conversation does not have the setting.
    Nobody,
}

/// What an API key must be allowed to write, in order to set a setting.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SettingScope {
    /// Nothing beyond the scope of the request's route.
    Conversations,
    AppData,
    Encryption,
    Ownership,
    Rooms,
    Teams,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct Setting {
    pub(crate) identifier: &'static str,
    pub in_groups: Setter,
    pub in_direct: Setter,
    pub scope: SettingScope,
    /// The scope in a direct conversation.
    pub direct_scope: SettingScope,
}

impl Setting {
    pub fn name(&self) -> &'static str {
        self.identifier.trim_start_matches("r#")
    }
}

/// [`fields!`](crate::fields::fields), where each field must also have
///
/// ```text
/// #[set(groups: a Setter, direct: a Setter, scope: a SettingScope[, direct_scope: another one])]
/// ```
macro_rules! settings {
    (
        $(#[doc = $state_doc:tt])* state $state:ident $own:tt
        $(#[doc = $change_doc:tt])* change $change:ident at $path:literal;
        $(
            $(#[doc = $doc:tt])*
            #[set(groups: $groups:ident, direct: $direct:ident, scope: $scope:ident $(, direct_scope: $direct_scope:ident)?)]
            $name:ident: $type:ident $(<$element:ident>)? = $default:expr $(, since $level:expr)?
                $(, checked by $check:path)? $(, omitted if $is_unset:tt)?;
        )*
    ) => {
        fields! {
            $(#[doc = $state_doc])* state $state $own
            $(#[doc = $change_doc])* change $change at $path;
            $(
                $(#[doc = $doc])* $name: $type $(<$element>)? = $default $(, since $level)?
                    $(, checked by $check)? $(, omitted if $is_unset)?;
            )*
        }

        impl Setting {
            pub const ALL: &[Self] = &[$( Self {
                identifier: stringify!($name),
                in_groups: Setter::$groups,
                in_direct: Setter::$direct,
                scope: SettingScope::$scope,
                direct_scope: [$(SettingScope::$direct_scope,)? SettingScope::$scope][0],
            }, )*];
        }

        impl $change {
            /// For each of [`Setting::ALL`], whether the change has it.
            const fn has_each(&self) -> [bool; Setting::ALL.len()] {
                [$( self.$name.is_some(), )*]
            }

            /// The settings that the change has.
            pub fn settings(&self) -> impl Iterator<Item = &'static Setting> + use<> {
                Setting::ALL.iter().zip(self.has_each()).filter_map(|(setting, is_set)| is_set.then_some(setting))
            }
        }

        impl $state {
            /// The change that sets every setting to its value here.
            pub fn to_change(&self) -> $change {
                $change { $( $name: Some(Clone::clone(&self.$name)), )* }
            }
        }
    };
}
pub(crate) use settings;

/// Whether a change has a setting that matches the pattern. Constant functions cannot use an iterator for that.
macro_rules! sets {
    ($change:expr, $pattern:pat) => {{
        let (has, mut index) = ($change.has_each(), 0);
        while index < has.len() && !(has[index] && matches!(Setting::ALL[index], $pattern)) {
            index += 1;
        }
        index < has.len()
    }};
}
pub(crate) use sets;
