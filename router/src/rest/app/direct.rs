//! The route by which the app's back end opens direct conversations.

use serde::Deserialize;
use tertulia_runtime::config::{Access, Resource};
use tertulia_shard_map::{DirectPair, UserId};
use tertulia_wire::{
    client::{Command, ConversationInfo, ConversationQuery, ErrorCode, SettingsChange},
    cluster::OpenDirect,
};
use utoipa::{IntoParams, ToSchema};

use crate::rest::{
    Json, Problem,
    caller::{APP, AsApp},
    extract::{Body, Path},
    schemas,
};

#[derive(Deserialize, IntoParams)]
#[into_params(parameter_in = Path)]
pub struct PairPath {
    user_id: UserId,
    other_id: UserId,
}

/// Which of a pair's direct conversations to open, and its settings.
#[derive(Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DirectOpening {
    #[schema(schema_with = schemas::direct_key)]
    key: Option<String>,
    settings: Option<SettingsChange>,
}

/// Open a direct conversation
///
/// Puts it into both users' lists if it is new or was deleted, and applies the given settings. Repeating the request changes
/// nothing. The order of the two users does not matter.
#[utoipa::path(put, path = "/v1/app/direct/{user_id}/{other_id}", tag = "App: conversations", params(PairPath),
    request_body = DirectOpening, responses((status = 200, description = "The conversation", body = ConversationInfo)))]
pub async fn open_direct_as_app(
    app: AsApp,
    Path(PairPath { user_id, other_id }): Path<PairPath>,
    body: Option<Body<DirectOpening>>,
) -> Result<Json<ConversationInfo>, Problem> {
    let DirectOpening { key, settings } = body.map(|body| body.0).unwrap_or_default();
    // Only the back end begins a conversation with a key.
    let has_key = key.is_some();
    let opening = OpenDirect::new(DirectPair::new(user_id, other_id), key, settings.unwrap_or_default());
    if user_id == other_id || opening.pair.contains(APP) {
        return Err(Problem::new(ErrorCode::BadRequest, "expected two different users, of whom neither is the app"));
    }
    opening.validate().map_err(|mut error| {
        error.message = error.message.replace("`data.change.", "`data.");
        error
    })?;
    if let Some(change) = opening.settings.get() {
        app.allow_settings(change, |setting| setting.direct_scope)?;
    }
    let (ask, mut append) = (app.ask(), opening.into_append(rand::random()));
    let conversation_id = append.conversation;
    app.concerns(conversation_id);
    let (one, other) = tokio::try_join!(ask.profile(user_id), ask.profile(other_id))?;
    if [one, other].iter().flatten().any(|it| it.fields.value().merged_into.is_some()) {
        let detail = "one of the users was merged into another account; use the id of that account";
        return Err(Problem::new(ErrorCode::Forbidden, detail));
    }
    let introduces = !has_key && !ask.steps().have_accepted(user_id, other_id).await?;
    append.facts.change(|facts| (facts.first_user, facts.introduces) = (Some(user_id), introduces));
    if let Err(problem) = ask.steps().append(append).await.map_err(Problem::from)
        && problem.code() != ErrorCode::NoChange
    {
        return Err(problem);
    }
    let mut info: ConversationInfo =
        app.command(None, Command::Conversation(ConversationQuery { conversation_id })).await?;
    info.settings.take_if(|_| !app.has(Resource::Conversations, Access::Read));
    Ok(Json(info))
}
