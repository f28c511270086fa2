//! Group and member routes for the app's back end.

use axum::http::StatusCode;
use tertulia_shard_map::{ConversationId, UserId, derived_group_id, reserved_group_id};
use tertulia_wire::{
    client::{
        Ack, Command, ConversationInfo, ConversationQuery, CreateConversation, ErrorCode, MemberPage, MembersChange,
        MembersQuery,
    },
    teams::team_record,
};

use super::followers::Grantees;
use crate::rest::{
    Json, Problem,
    bodies::{ConversationUpdate, MemberIds, NewConversation, NewName, NewRole},
    caller::{APP, AsApp},
    extract::{Body, Path, Query},
    params::{ActingOnceParams, ActingParams, ConversationPath, MemberPath, MembersParams},
};

/// How often a team can return and get a new group for the same `temp_id`.
const RETURNS_MAX: u32 = 64;

/// Create a group
///
/// `as_user` becomes the owner. Without it, the group has the setting `app_owned`, and no owner.
#[utoipa::path(post, path = "/v1/app/conversations", tag = "App: conversations", params(ActingParams),
    request_body = NewConversation, responses((status = 201, description = "The event that created the group", body = Ack)))]
pub async fn create_conversation_as_app(
    app: AsApp,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewConversation>,
) -> Result<(StatusCode, Json<Ack>), Problem> {
    let mut command = body.command();
    if let Command::Create(create @ CreateConversation { conversation_id: None, .. }) = &mut command {
        create.conversation_id = reserved_id(&app, acting.as_user.unwrap_or(APP), create).await?;
    }
    Ok((StatusCode::CREATED, Json(app.command(acting.as_user, command).await?)))
}

/// An id that users can neither take nor probe: with teams, for a group of the app, or if somebody else has taken the usual
/// one. A deletion keeps a conversation's creator, so a retry gets the same id.
async fn reserved_id(
    app: &AsApp,
    creator: UserId,
    create: &CreateConversation,
) -> Result<Option<ConversationId>, Problem> {
    let (ask, team) = (app.ask(), create.settings.as_ref().and_then(|it| it.team.as_deref()));
    let label = |id| ask.routes.label(id, ask.deadline, ask.trace);
    let usual = derived_group_id(creator, &create.temp_id);
    if let Some(team) = team {
        match label(reserved_group_id(creator, team, &create.temp_id)).await? {
            // A group that got its team later has an id without it. Repeating its creation is then a conflict, and makes
            // no second group.
            None => {
                for id in [usual, reserved_group_id(creator, "", &create.temp_id)] {
                    if label(id).await?.is_some_and(|it| it.created_by == creator && it.team == team && !it.is_deleted)
                    {
                        return Ok(Some(id));
                    }
                }
            }
            // Only a team that was closed can have been erased. In any other, this may be a late retry.
            Some(first) if first.is_deleted && ask.profile(team_record(team)).await?.is_some() => {
                for number in 1..=RETURNS_MAX {
                    let id = reserved_group_id(creator, team, &format!("{}\0{number}", create.temp_id));
                    if label(id).await?.is_none_or(|it| !it.is_deleted) {
                        return Ok(Some(id));
                    }
                }
                return Err(Problem::new(
                    ErrorCode::Conflict,
                    "too many groups with this `temp_id` were deleted; use another",
                ));
            }
            Some(_) => {}
        }
    }
    let has_teams = app.moderation().conversations().teams.are_on();
    let is_reserved = team.is_some()
        || create.settings.as_ref().is_some_and(|it| it.app_owned == Some(true))
        || label(usual).await?.map_or(has_teams, |it| it.created_by != creator);
    Ok(is_reserved.then(|| reserved_group_id(creator, team.unwrap_or_default(), &create.temp_id)))
}

/// Get a conversation
///
/// Works for any conversation. `role` is `owner`, because the app has all rights.
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}", tag = "App: conversations",
    params(ConversationPath), responses((status = 200, description = "The conversation", body = ConversationInfo)))]
pub async fn get_conversation_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
) -> Result<Json<ConversationInfo>, Problem> {
    let query = ConversationQuery { conversation_id: path.conversation_id };
    let mut info: ConversationInfo = app.command(None, Command::Conversation(query)).await?;
    // Hide the settings from staff: they hold text that members wrote, and this route requires no audit reason.
    if app.staff().is_some() {
        info.settings = None;
    }
    Ok(Json(info))
}

/// Rename a group
#[utoipa::path(patch, path = "/v1/app/conversations/{conversation_id}", tag = "App: conversations",
    params(ConversationPath, ActingParams), request_body = NewName,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn rename_conversation_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewName>,
) -> Result<Json<Ack>, Problem> {
    app.command(acting.as_user, body.of(path.conversation_id)).await.map(Json)
}

/// Update a conversation
#[utoipa::path(patch, path = "/v1/app/conversations/{conversation_id}/settings", tag = "App: conversations",
    params(ConversationPath, ActingParams), request_body = ConversationUpdate,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn update_conversation_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<ConversationUpdate>,
) -> Result<Json<Ack>, Problem> {
    let command = body.of(path.conversation_id);
    let grantees = Grantees::keep_through(&app, &command).await?;
    let ack = app.command(acting.as_user, command).await;
    grantees.recheck(&app).await?;
    ack.map(Json)
}

/// List members
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/members", tag = "App: conversations",
    params(ConversationPath, MembersParams), responses((status = 200, description = "A page of results", body = MemberPage)))]
pub async fn list_members_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(params): Query<MembersParams>,
) -> Result<Json<MemberPage>, Problem> {
    let MembersParams { after, limit } = params;
    let query = MembersQuery { conversation_id: path.conversation_id, after, limit };
    app.command(None, Command::Members(query)).await.map(Json)
}

/// Add members
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/members", tag = "App: conversations",
    params(ConversationPath, ActingParams), request_body = MemberIds,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn add_members_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    app.command(acting.as_user, body.join(path.conversation_id)).await.map(Json)
}

/// Remove members
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/members/remove", tag = "App: conversations",
    params(ConversationPath, ActingParams), request_body = MemberIds,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn remove_members_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    app.command(acting.as_user, body.leave(path.conversation_id)).await.map(Json)
}

/// Remove a member
#[utoipa::path(delete, path = "/v1/app/conversations/{conversation_id}/members/{user_id}", tag = "App: conversations",
    params(MemberPath, ActingOnceParams), responses((status = 200, description = "The event", body = Ack)))]
pub async fn remove_member_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Query(ActingOnceParams { as_user, temp_id }): Query<ActingOnceParams>,
) -> Result<Json<Ack>, Problem> {
    let MemberPath { conversation_id, user_id } = path;
    let change = MembersChange::new(conversation_id, temp_id, vec![user_id]);
    app.command(as_user, Command::RemoveMembers(change)).await.map(Json)
}

/// Set a member's role
#[utoipa::path(patch, path = "/v1/app/conversations/{conversation_id}/members/{user_id}", tag = "App: conversations",
    params(MemberPath, ActingParams), request_body = NewRole,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn set_role_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Query(acting): Query<ActingParams>,
    Body(body): Body<NewRole>,
) -> Result<Json<Ack>, Problem> {
    app.command(acting.as_user, body.of(path.conversation_id, path.user_id)).await.map(Json)
}
