//! Adds to the description of each setting who may set it.

use tertulia_runtime::config::{Access, Scope};
use tertulia_wire::setting_access::{
    Setter::{Admins, BackEnd, Members, Nobody},
    Setting,
};
use utoipa::openapi::{RefOr, schema::Schema};

use crate::rest::field_scopes::resource_of;

pub(super) fn describe(schema: Option<&mut RefOr<Schema>>) {
    let Some(RefOr::T(Schema::Object(settings))) = schema else { return };
    for setting in Setting::ALL {
        if let Some(description) = settings.properties.get_mut(setting.name()).and_then(description_of) {
            *description = format!("{description}\n{}", who_sets(setting));
        }
    }
}

fn who_sets(setting: &Setting) -> String {
    let of = |setter| match setter {
        Members => "members or the back end",
        Admins => "admins or the back end",
        BackEnd => "the back end",
        Nobody => "nobody",
    };
    let who = match (setting.in_groups, setting.in_direct) {
        (groups, Nobody) => format!("Set by {}, only in groups.", of(groups)),
        (Nobody, direct) => format!("Set by {}, only in direct conversations.", of(direct)),
        (groups, direct) if groups == direct => format!("Set by {}.", of(groups)),
        (groups, direct) => format!("Set by {}; in a direct conversation, by {}.", of(groups), of(direct)),
    };
    let [scope, direct_scope] = [setting.scope, setting.direct_scope]
        .map(|it| resource_of(it).map(|resource| Scope { resource, access: Access::Write }));
    match (scope, direct_scope) {
        (Some(scope), _) => format!("{who} Scope: `{scope}`."),
        (None, Some(scope)) => format!("{who} Scope there: `{scope}`."),
        (None, None) => who,
    }
}

fn description_of(property: &mut RefOr<Schema>) -> Option<&mut String> {
    match property {
        RefOr::Ref(it) => Some(&mut it.description),
        RefOr::T(Schema::Object(it)) => it.description.as_mut(),
        RefOr::T(Schema::Array(it)) => it.description.as_mut(),
        RefOr::T(Schema::OneOf(it)) => it.items.iter_mut().find_map(description_of),
        RefOr::T(_) => None,
    }
}
