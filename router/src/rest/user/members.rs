//! The members of a conversation.

use tertulia_wire::client::{Ack, Command, MemberPage, MembersChange, MembersQuery};

use crate::rest::{
    Json, Problem,
    bodies::{MemberIds, NewRole},
    caller::AsUser,
    extract::{Body, Path, Query},
    params::{ConversationPath, MemberPath, MembersParams, OnceParams},
};

/// List members
///
/// The list is ordered by user id.
#[utoipa::path(get, path = "/v1/conversations/{conversation_id}/members", tag = "Members",
    params(ConversationPath, MembersParams), responses((status = 200, description = "A page of results", body = MemberPage)))]
pub async fn list_members(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Query(params): Query<MembersParams>,
) -> Result<Json<MemberPage>, Problem> {
    let MembersParams { after, limit } = params;
    let query = MembersQuery { conversation_id: path.conversation_id, after, limit };
    user.command(Command::Members(query)).await.map(Json)
}

/// Add members
///
/// Needs the role in the group's `who_adds` setting, `admin` by default. New members can read from the event that added
/// them.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/members", tag = "Members", params(ConversationPath),
    request_body = MemberIds, responses((status = 200, description = "The event", body = Ack)))]
pub async fn add_members(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.join(path.conversation_id)).await.map(Json)
}

/// Remove members
///
/// Admins can remove members. Only an owner can remove admins and owners. The removal is the last event that they
/// receive.
#[utoipa::path(post, path = "/v1/conversations/{conversation_id}/members/remove", tag = "Members",
    params(ConversationPath), request_body = MemberIds, responses((status = 200, description = "The event", body = Ack)))]
pub async fn remove_members(
    user: AsUser,
    Path(path): Path<ConversationPath>,
    Body(body): Body<MemberIds>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.leave(path.conversation_id)).await.map(Json)
}

/// Remove a member
///
/// Works like removing several members. To remove yourself, leave the group.
#[utoipa::path(delete, path = "/v1/conversations/{conversation_id}/members/{user_id}", tag = "Members",
    params(MemberPath, OnceParams), responses((status = 200, description = "The event", body = Ack)))]
pub async fn remove_member(
    user: AsUser,
    Path(path): Path<MemberPath>,
    Query(OnceParams { temp_id, seen_seq }): Query<OnceParams>,
) -> Result<Json<Ack>, Problem> {
    let MemberPath { conversation_id, user_id } = path;
    let change = MembersChange::new(conversation_id, temp_id, vec![user_id]);
    user.command(Command::RemoveMembers(change).with_seen_seq(seen_seq)).await.map(Json)
}

/// Set a member's role
///
/// Only an owner can do this. The only owner cannot be demoted.
#[utoipa::path(patch, path = "/v1/conversations/{conversation_id}/members/{user_id}", tag = "Members",
    params(MemberPath), request_body = NewRole, responses((status = 200, description = "The event", body = Ack)))]
pub async fn set_role(
    user: AsUser,
    Path(path): Path<MemberPath>,
    Body(body): Body<NewRole>,
) -> Result<Json<Ack>, Problem> {
    user.command(body.of(path.conversation_id, path.user_id)).await.map(Json)
}
