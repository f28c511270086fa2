//! Bans from a group, for its admins and for the app's back end.

use tertulia_runtime::config::Resource;
use tertulia_wire::{
    client::{Ack, BanPage, Command, MembersChange, MembersQuery},
    cluster::CallReply,
};

use super::{
    Json, Problem,
    bodies::MemberIds,
    caller::{AsApp, AsUser},
    cluster::data_of,
    extract::{Body, Path, Query},
    params::{ActingOnceParams, BanParams, ConversationPath, MemberPath, MembersParams, OnceParams},
};
use crate::commands::{Ordered, Planned, plan};

fn list(path: &ConversationPath, MembersParams { after, limit }: MembersParams) -> Command {
    Command::Bans(MembersQuery { conversation_id: path.conversation_id, after, limit })
}

fn lift(MemberPath { conversation_id, user_id }: MemberPath, temp_id: String) -> Command {
    Command::Unban(MembersChange::new(conversation_id, temp_id, vec![user_id]))
}

/// List bans
///
/// For admins. The list is ordered by user id.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/bans", tag = "Members",
    params(ConversationPath, MembersParams), responses((status = 200, description = "A page of results", body = BanPage)))]
pub async fn list_bans(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Query(params): Query<MembersParams>,
) -> Result<Json<BanPage>, Problem> {
    user.command(list(&path, params)).await.map(Json)
}

/// Ban users
///
/// Removes those who are members. They can neither join nor be added until the ban is lifted. For admins; only an owner
/// can ban admins and owners.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/bans", tag = "Members", params(ConversationPath),
    request_body = MemberIds, responses((status = 200, description = "The event", body = Ack)))]
pub async fn ban_users(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    user.command(Command::Ban(body.change(path.conversation_id))).await.map(Json)
}

/// Lift a ban
///
/// For admins. It does not make the user a member again.
#[utoipa::path(delete, path = "/v1/conversations/{conversation_id}/bans/{user_id}", tag = "Members",
    params(MemberPath, OnceParams), responses((status = 200, description = "The event", body = Ack)))]
pub async fn lift_ban(
    user: AsUser,
    Path(path): Path<MemberPath>,
    Query(OnceParams { temp_id, seen_seq }): Query<OnceParams>,
) -> Result<Json<Ack>, Problem> {
    user.command(lift(path, temp_id).with_seen_seq(seen_seq)).await.map(Json)
}

/// List bans
#[utoipa::path(get, path = "/v1/app/conversations/{conversation_id}/bans", tag = "App: conversations",
    params(ConversationPath, MembersParams), responses((status = 200, description = "A page of results", body = BanPage)))]
pub async fn list_bans_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(params): Query<MembersParams>,
) -> Result<Json<BanPage>, Problem> {
    app.command(None, list(&path, params)).await.map(Json)
}

/// Ban users
///
/// Removes those who are members. Until the ban is lifted they can neither join nor be added, not even by the back end.
#[utoipa::path(post, path = "/v1/app/conversations/{conversation_id}/bans", tag = "App: conversations",
    params(ConversationPath, BanParams), request_body = MemberIds,
    responses((status = 200, description = "The event", body = Ack)))]
pub async fn ban_users_as_app(
    app: AsApp,
    Path(path): Path<ConversationPath>,
    Query(BanParams { as_user, locked }): Query<BanParams>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    let change = body.change(path.conversation_id);
    app.allow(Resource::Moderation, &[("remove_messages", change.remove_messages)])?;
    let command = Command::Ban(change);
    if !locked {
        return app.command(as_user, command).await.map(Json);
    }
    app.allow(Resource::Ownership, &[("locked", true)])?;
    app.require_unsanctioned(as_user, path.conversation_id).await?;
    let (kind, unreadable) = (command.type_name(), app.unreadable_in_ack(&command));
    let Planned::Ordered(Ordered::Event { mut append, body }) = plan(&app.caller(as_user), None, command)? else {
        return Err(Problem::internal());
    };
    append.facts.change(|facts| facts.locks_ban = true);
    let outcome = app.ask().steps().append(append.clone()).await.map(CallReply::Append).into();
    let mut ack: Ack = data_of(kind, Ordered::Event { append, body }.reply(outcome))?;
    unreadable.remove_from(&mut ack.message);
    Ok(Json(ack))
}

/// Lift a ban
#[utoipa::path(delete, path = "/v1/app/conversations/{conversation_id}/bans/{user_id}", tag = "App: conversations",
    params(MemberPath, ActingOnceParams), responses((status = 200, description = "The event", body = Ack)))]
pub async fn lift_ban_as_app(
    app: AsApp,
    Path(path): Path<MemberPath>,
    Query(ActingOnceParams { as_user, temp_id }): Query<ActingOnceParams>,
) -> Result<Json<Ack>, Problem> {
    app.command(as_user, lift(path, temp_id)).await.map(Json)
}
