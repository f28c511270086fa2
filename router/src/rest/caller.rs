//! Authenticates the caller: a user by token, the app's back end by API key, or staff by their token. This runs first,
//! so an unauthenticated request always gets 401.

use std::{net::IpAddr, sync::Arc};

use axum::{
    extract::{FromRequestParts, MatchedPath},
    http::{HeaderMap, header, request::Parts},
};
use futures_util::FutureExt as _;
use sha2::{Digest, Sha256};
use tertulia_runtime::{
    clock::unix_ms,
    config::{Access, PushConfig, Resource, Scope},
};
use tertulia_shard_map::{ConversationId, InstallationId, UserId};
use tertulia_wire::{
    Trace,
    audit::Actor,
    client::{Command, ErrorCode, ErrorReply, Relayed, Reply, ReplyData},
    cluster::{Authority, RelayOrigin},
};

use super::{
    AllowanceCell, Api, Problem,
    admission::{Account, Admitted, PermitCell},
    audit::PendingAudit,
    cluster::{ClusterAccess, data_of},
    desk, scopes,
};
use crate::{
    admission::ClientAddress,
    auth::{ApiKey, Identity, KeyRefusal, TokenError, staff::StaffRole},
    commands::Caller,
    device_owners::DeviceOwners,
    moderation::{Restrictions, Screener},
};

/// The sender id of the app's own messages: 26 zeros.
pub const APP: UserId = UserId::from_u128(0);

/// A user with a valid token that is not signed out, who is not disabled.
pub struct AsUser {
    pub identity: Identity,
    call: Caller,
    restrictions: Restrictions,
    api: Api,
    trace: Option<Trace>,
    left: Option<AllowanceCell>,
}

/// The app's back end, or one of the desk's staff on a route that their role may call.
pub struct AsApp {
    staff: Option<StaffRole>,
    key: Option<(Arc<ApiKey>, IpAddr)>,
    pending_audit: PendingAudit,
    api: Api,
    trace: Option<Trace>,
    left: Option<AllowanceCell>,
}

impl AsUser {
    pub fn id(&self) -> UserId {
        self.identity.user
    }

    pub fn ask(&self) -> ClusterAccess<'_> {
        let screen = Some(self.api.shared.moderation.screen(&self.restrictions, unix_ms()));
        ClusterAccess { screen, ..self.api.ask(self.trace, self.left.as_ref()) }
    }

    pub async fn command<T: ReplyData>(&self, command: Command) -> Result<T, Problem> {
        let is_sign_out = matches!(command, Command::Relayed(Relayed::SignOut(_)));
        let reply = self.ask().command(&self.call, command).await;
        if is_sign_out {
            self.api.sign_ins.forget(self.id());
        }
        reply
    }

    pub fn push_config(&self) -> &PushConfig {
        &self.api.shared.push
    }

    pub fn device_owners(&self) -> Option<&DeviceOwners> {
        self.api.shared.device_owners.as_ref()
    }
}

impl AsApp {
    pub fn ask(&self) -> ClusterAccess<'_> {
        self.api.ask(self.trace, self.left.as_ref())
    }

    /// Whether the caller is an API key with this scope.
    pub fn has(&self, resource: Resource, access: Access) -> bool {
        self.key
            .as_ref()
            .is_some_and(|(key, address)| key.permits(Scope { resource, access }, *address, unix_ms()).is_ok())
    }

    /// The caller's role at the desk. `None` for an API key.
    pub const fn staff(&self) -> Option<StaffRole> {
        self.staff
    }

    /// Runs a command with the app's rights, as a user or as the app itself.
    pub async fn command<T: ReplyData>(&self, sender: Option<UserId>, command: Command) -> Result<T, Problem> {
        self.allow_command(&command)?;
        let (kind, unreadable) = (command.type_name(), self.unreadable_in_ack(&command));
        // A stream is checked at its start, and can always be cancelled.
        let is_under_way = match &command {
            Command::AppendStream(delta) => delta.offset > 0,
            other => matches!(other, Command::CancelStream(_)),
        };
        let has_files = match &command {
            Command::Send(message) => !message.attachments.is_empty(),
            Command::Edit(edit) => !edit.attachments.is_empty(),
            Command::SetSchedule(it) => !it.message.attachments.is_empty(),
            _ => false,
        };
        let sanctions = self.sanctions_of(sender.filter(|_| !is_under_way)).await?;
        let sanctions =
            sanctions.or(has_files.then_some(Restrictions::NONE)).map(|it| (self.moderation().without_rules(), it));
        let screen = sanctions.as_ref().map(|(without_rules, it)| without_rules.screen(it, unix_ms()));
        let mut reply = ClusterAccess { screen, ..self.ask() }.execute(&self.caller(sender), command).await;
        if let Reply::Ack(ack) = &mut reply {
            unreadable.remove_from(&mut ack.message);
        }
        data_of(kind, reply)
    }

    /// Applies the user's sanctions to a write that is no [command](Self::command).
    pub async fn require_unsanctioned(
        &self,
        sender: Option<UserId>,
        conversation: ConversationId,
    ) -> Result<(), Problem> {
        let Some(sanctions) = self.sanctions_of(sender).await? else { return Ok(()) };
        Ok(self.moderation().screen(&sanctions, unix_ms()).require_unsanctioned(conversation)?)
    }

    async fn sanctions_of(&self, sender: Option<UserId>) -> Result<Option<Restrictions>, Problem> {
        let Some(user) = sender.filter(|it| *it != APP) else { return Ok(None) };
        Ok(self.ask().profile(user).await?.and_then(|it| Restrictions::sanctions_of(&it, unix_ms())))
    }

    /// Acts with the app's rights, as a user or as the app itself.
    pub fn caller(&self, sender: Option<UserId>) -> Caller {
        if let Some(user) = sender {
            self.pending_audit.on_behalf_of(user);
        }
        let origin = RelayOrigin { at_ms: unix_ms(), sign_in: None };
        Caller { user: sender.unwrap_or(APP), session: None, authority: Authority::App, origin }
    }

    /// Gives the audit log a conversation that the path does not name.
    pub fn concerns(&self, conversation: ConversationId) {
        self.pending_audit.act().iter_mut().for_each(|act| act.conversation = Some(conversation));
    }

    /// The caller, as the audit log names it.
    pub fn name(&self) -> String {
        self.pending_audit.act().as_ref().map(|act| act.actor.to_string()).unwrap_or_default()
    }

    pub async fn memory_secret(&self, agent: UserId) -> Result<Option<String>, Problem> {
        self.api.memory_secret.of_agent(&self.ask(), agent).await
    }

    pub fn moderation(&self) -> &Screener {
        &self.api.shared.moderation
    }

    /// Makes enabling, disabling or signing out a user take effect at once on this router.
    pub fn changed(&self, user: UserId) {
        self.api.sign_ins.forget(user);
    }
}

impl FromRequestParts<Api> for AsUser {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        Self::authenticate(parts, api).boxed().await
    }
}

impl AsUser {
    async fn authenticate(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let (admitted, mut identity) = identify(api, &parts.headers).await?;
        identity.install(installation(&parts.headers)?, api.routes.level());
        permit_cell(parts)?.put(api.admission.request_permit(admitted, Account::User(identity.user))?);
        let trace = parts.extensions.get::<Trace>().copied();
        let restrictions = api.sign_ins.check(&api.ask(trace, None), &identity).await?;
        let origin = RelayOrigin { at_ms: unix_ms(), sign_in: Some(identity.sign_in) };
        let call = Caller { user: identity.user, session: None, authority: Authority::Member, origin };
        let left = parts.extensions.get::<AllowanceCell>().cloned();
        parts.extensions.insert(super::extract::Blinded);
        Ok(Self { identity, call, restrictions, api: api.clone(), trace, left })
    }
}

impl FromRequestParts<Api> for AsApp {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        Self::authenticate(parts, api).boxed().await
    }
}

impl AsApp {
    async fn authenticate(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let admitted = api.admission.admit()?;
        let shown = bearer(&parts.headers)?;
        let key = api.keys.find(shown);
        let (pending_audit, account, staff) = if let Some(key) = &key {
            (authorise(key, parts).await?, Account::ApiKey(key.hash()), None)
        } else if let Some(staff) = api.desk.verify(shown, unix_ms()).transpose()? {
            let account = Account::Staff(Sha256::digest(&staff.id).into());
            (desk::authorise(&staff, parts).await?, account, Some(staff.role))
        } else {
            return Err(Problem::new(ErrorCode::Unauthorized, "invalid API key"));
        };
        permit_cell(parts)?.put(api.admission.request_permit(admitted, account)?);
        let (trace, left) =
            (parts.extensions.get::<Trace>().copied(), parts.extensions.get::<AllowanceCell>().cloned());
        Ok(Self {
            staff,
            key: key.zip(parts.extensions.get::<ClientAddress>().map(|it| it.0)),
            pending_audit,
            api: api.clone(),
            trace,
            left,
        })
    }
}

/// Verifies a user's token. If its key is being fetched, the request waits, and releases its admission permit
/// meanwhile.
async fn identify(api: &Api, headers: &HeaderMap) -> Result<(Admitted, Identity), Problem> {
    let mut admitted = api.admission.admit()?;
    let token = bearer(headers)?;
    let mut verified = api.shared.identify(token, unix_ms());
    if verified == Err(TokenError::KeyPending) {
        drop(admitted);
        api.shared.verifier.wait_for_key(token).await;
        admitted = api.admission.admit()?;
        verified = api.shared.identify(token, unix_ms());
    }
    Ok((admitted, verified.map_err(ErrorReply::from)?))
}

fn installation(headers: &HeaderMap) -> Result<Option<InstallationId>, Problem> {
    let Some(value) = headers.get("tertulia-installation") else { return Ok(None) };
    let id = value.to_str().ok().and_then(|text| text.parse().ok());
    id.map(Some).ok_or_else(|| Problem::new(ErrorCode::BadRequest, "the header `Tertulia-Installation` must be a ULID"))
}

/// Checks the key's networks, expiry and scopes, and enters it in the request's audit record.
async fn authorise(key: &ApiKey, parts: &mut Parts) -> Result<PendingAudit, Problem> {
    let known = &parts.extensions;
    let (Some(&ClientAddress(address)), Some(route), Some(pending_audit)) =
        (known.get(), known.get::<MatchedPath>().cloned(), known.get::<PendingAudit>().cloned())
    else {
        return Err(Problem::internal());
    };
    pending_audit.by(Actor::ApiKey(key.name().to_owned()), address, route.as_str(), parts).await;
    let access = if parts.method.is_safe() { Access::Read } else { Access::Write };
    let scope = scopes::required(route.as_str(), access).ok_or_else(Problem::internal)?;
    key.permits(scope, address, unix_ms()).map_err(|refusal| {
        let code = match refusal {
            KeyRefusal::Expired(_) => ErrorCode::Unauthorized,
            KeyRefusal::Address(_) | KeyRefusal::Scope(_) => ErrorCode::Forbidden,
        };
        Problem::new(code, refusal.to_string())
    })?;
    Ok(pending_audit)
}

fn permit_cell(parts: &Parts) -> Result<&PermitCell, Problem> {
    parts.extensions.get().ok_or_else(Problem::internal)
}

/// Extracts the token from the single `Authorization: Bearer` header.
pub(super) fn bearer(headers: &HeaderMap) -> Result<&str, Problem> {
    let mut values = headers.get_all(header::AUTHORIZATION).into_iter();
    let (Some(value), None) = (values.next(), values.next()) else {
        return Err(Problem::new(ErrorCode::Unauthorized, "expected exactly one `Authorization: Bearer TOKEN` header"));
    };
    let token = value
        .to_str()
        .ok()
        .and_then(|value| value.split_once(' '))
        .filter(|(scheme, token)| scheme.eq_ignore_ascii_case("bearer") && !token.trim().is_empty());
    let Some((_, token)) = token else {
        return Err(Problem::new(ErrorCode::Unauthorized, "expected `Authorization: Bearer TOKEN`"));
    };
    Ok(token.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn token(values: &[&'static str]) -> Option<String> {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(header::AUTHORIZATION, value.parse().unwrap());
        }
        bearer(&headers).ok().map(str::to_owned)
    }

    #[test]
    fn a_token_comes_in_one_bearer_header() {
        assert_eq!(token(&["Bearer abc"]).as_deref(), Some("abc"));
        assert_eq!(token(&["bearer  abc "]).as_deref(), Some("abc"));
        for wrong in [&[][..], &[""], &["abc"], &["Bearer"], &["Bearer "], &["Basic abc"], &["Bearer a", "Bearer b"]] {
            assert_eq!(token(wrong), None, "{wrong:?}");
        }
    }
}
