//! Decides updates of a conversation's own fields. An update is applied to a copy, so that it is atomic.

use tertulia_wire::{
    EventKind, GroupBody, Open,
    client::{AllowedReactions, ConversationChange, ConversationSettings, Invitation, Pin, SettingsChange, TimerStart},
    cluster::{Action, Append, Authority, OPENED, Refusal},
    limits::{INVITATIONS_MAX, PINS_MAX},
    setting_access::Setter,
};

use super::{
    commit::{DeliverTo, commit},
    context::{CommandContext, Decision},
    conversation::{Conversation, Kind},
    direct, encryption,
    event::target,
    expiry::{self, Cause},
    followers, group, listeners, record,
    rights::{APP, Act},
    rooms, teams,
};

pub fn decide(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    change: &ConversationChange,
    payload_hash: i64,
) -> Result<Decision, Refusal> {
    change.settings.iter().try_for_each(|settings| allow_settings(context.conversation, append, settings))?;
    if change.name.is_some() || change.settings.is_some() {
        context.conversation.require_unlocked(append)?;
    }
    match context.conversation.kind {
        Kind::Direct(_) => allow_in_direct(context.conversation, append, change)?,
        Kind::Group { .. } => allow_in_group(context.conversation, append, change)?,
    }
    let new_settings = match &change.settings {
        Some(settings) => encryption::checked(context, append, settings, context.conversation.member_count)?,
        None => SettingsChange::default(),
    };
    let new_settings = checked(context, append, new_settings)?;
    let notify = new_settings.notify.filter(|new| *new != context.conversation.settings.value().notify);
    if let Some(notify) = notify
        && !(listeners::allow_default(context.conversation, notify)? && context.knows_everybody())
    {
        return Ok(Decision::Later);
    }
    let opens = direct::open(context, append);
    let mut before = context.conversation.settings.value();
    // A message that has expired is no longer pinned. A client may not know that, and unpin it.
    before.pinned.retain(|pin| {
        Some(pin.message_id) == change.unpin
            || context.details.target(context.id, pin.message_id).is_some_and(|it| !it.has_expired)
    });
    let mut settings = before.clone();
    let mut changed = new_settings.apply(&mut settings);
    note_picture(append, &new_settings, &mut settings, &mut changed);
    if opens {
        changed.insert(0, OPENED);
    }
    change_pins(context, append, change, &mut settings.pinned)?;
    change_invitations(context, append, change, &mut settings.invitations)?;
    changed.extend((settings.pinned != before.pinned).then_some("pinned"));
    changed.extend((settings.invitations != before.invitations).then_some("invitations"));
    let mut body = GroupBody { notify, ..GroupBody::default() };
    if let (Some(new), Kind::Group { name, .. }) = (&change.name, &mut context.conversation.kind)
        && new != name
    {
        name.clone_from(new);
        body.name = Some(new.clone());
        changed.push("name");
    }
    if changed.is_empty() && !append.is_imported() {
        return Err(Refusal::NoChange("the conversation already has these settings".into()));
    }
    settings.seq = context.conversation.last_seq.next();
    settings.had_read_timers |= settings.timer().is_some_and(|timer| timer.from == TimerStart::Reading);
    followers::change_audience(context, &before, &settings);
    let has_new_rules = expiry::rules(&settings) != expiry::rules(&before);
    body.settings = Open::new(settings);
    body.changed = changed.into_iter().map(str::to_owned).collect();
    context.conversation.settings = body.settings.clone();
    context.draft.conversation(context.conversation.written(context.id));
    if has_new_rules {
        expiry::note(context, Cause::NewRules);
    }
    // Each member's inbox row has a copy of the default.
    let audience = if notify.is_some() { DeliverTo::Everybody } else { DeliverTo::Usual };
    Ok(commit(context, append, payload_hash, group::change(EventKind::Updated, &body, Vec::new(), audience)))
}

/// The body of the next event, which changes `what` and no setting. Like every update, it carries the settings.
pub fn without_settings(conversation: &mut Conversation, what: &str) -> GroupBody {
    let seq = conversation.last_seq.next();
    conversation.settings.change(|settings| settings.seq = seq);
    GroupBody { settings: conversation.settings.clone(), changed: vec![what.to_owned()], ..GroupBody::default() }
}

/// Refuses a setting that the sender's kind, a user or the back end, cannot set in this kind of conversation.
fn allow_settings(conversation: &Conversation, append: &Append, change: &SettingsChange) -> Result<(), Refusal> {
    let (is_direct, is_user) = (append.conversation.is_direct(), append.authority == Authority::Member);
    for setting in change.settings() {
        let name = setting.name();
        return Err(match if is_direct { setting.in_direct } else { setting.in_groups } {
            Setter::Members | Setter::Admins => continue,
            Setter::BackEnd if !is_user => continue,
            Setter::BackEnd => Refusal::NotAllowed(format!("only the app's back end sets `{name}` here")),
            Setter::Nobody if is_direct => Refusal::NotAllowed(format!("a direct conversation has no `{name}`")),
            Setter::Nobody if is_user => Refusal::NotAllowed(format!("a group has no `{name}`")),
            Setter::Nobody if !change.apply(&mut ConversationSettings::default()).contains(&name) => continue,
            Setter::Nobody => Refusal::Invalid(format!("`{name}` is for direct conversations; a group has a `name`")),
        });
    }
    if change.app_owned == Some(false) && conversation.is_app_owned() {
        return Err(Refusal::NotAllowed("`app_owned` cannot be turned off".into()));
    }
    Ok(())
}

/// Checks the settings that would result from the change. Returns the change, with any settings that it implies.
fn checked(
    context: &CommandContext<'_, '_>,
    append: &Append,
    change: SettingsChange,
) -> Result<SettingsChange, Refusal> {
    let before = context.conversation.settings.value();
    let mut after = before.clone();
    change.apply(&mut after);
    teams::allow_change(context, append, &change, &after)?;
    let allows_text = after.reactions == AllowedReactions::Any && before.reactions != AllowedReactions::Any;
    if allows_text && append.authority == Authority::Member && !context.config.text_reactions {
        return Err(Refusal::NotAllowed("only the app's back end allows text as reactions".into()));
    }
    let change = rooms::checked(context, append, change)?;
    if append.is_imported() { Ok(change) } else { record::checked(&before, change) }
}

fn allow_in_direct(conversation: &Conversation, append: &Append, change: &ConversationChange) -> Result<(), Refusal> {
    let ConversationChange { name, invite, withdraw, settings: _, pin: _, unpin: _ } = change;
    if name.is_some() || invite.is_some() || withdraw.is_some() {
        return Err(Refusal::NotAllowed("a direct conversation has no name and no invitations".into()));
    }
    if append.is_imported() || !matches!(append.action, Action::Update(_)) {
        return Ok(());
    }
    conversation.require_unblocked(append.sender, append.authority)
}

fn allow_in_group(conversation: &Conversation, append: &Append, change: &ConversationChange) -> Result<(), Refusal> {
    let ConversationChange { name, settings, pin, unpin, invite, withdraw } = change;
    if name.is_some() || settings.is_some() || pin.is_some() || unpin.is_some() {
        conversation.allow(append, Act::Change)?;
    }
    if settings.as_ref().is_some_and(SettingsChange::has_rules) {
        conversation.allow(append, Act::ChangeRules)?;
    }
    if invite.is_some() || withdraw.is_some() {
        conversation.allow(append, Act::Add)?;
    }
    Ok(())
}

/// Gives a new group its settings, and returns their part of its first event.
pub fn begin(context: &mut CommandContext<'_, '_>, append: &Append, member_count: u64) -> Result<GroupBody, Refusal> {
    let change = append.first_settings().cloned().unwrap_or_default();
    allow_settings(context.conversation, append, &SettingsChange { encrypted: None, ..change.clone() })?;
    let mut change = encryption::checked(context, append, &change, member_count)?;
    teams::decide_first(context, append, &mut change);
    change.app_owned = group::is_for_app(append).then_some(true);
    change.history = change.history.or(append.facts.get().map(|facts| facts.default_history));
    let change = checked(context, append, change)?;
    let mut settings = context.conversation.settings.value();
    let mut changed = change.apply(&mut settings);
    note_picture(append, &change, &mut settings, &mut changed);
    let changed = Vec::from_iter(changed.into_iter().map(str::to_owned));
    if !changed.is_empty() {
        settings.seq = context.conversation.last_seq.next();
        settings.had_read_timers = settings.timer().is_some_and(|timer| timer.from == TimerStart::Reading);
        let has_rules = expiry::rules(&settings) != (None, None);
        context.conversation.settings = Open::new(settings);
        if has_rules {
            expiry::note(context, Cause::NewRules);
        }
    }
    Ok(GroupBody { settings: context.conversation.settings.clone(), changed, ..GroupBody::default() })
}

/// Records whether a picture is the back end's. Setting a hidden one again shows it, and so counts as a change.
fn note_picture(
    append: &Append,
    change: &SettingsChange,
    settings: &mut ConversationSettings,
    changed: &mut Vec<&str>,
) {
    let Some(url) = &change.picture_url else { return };
    let (is_from_app, is_new) =
        (append.authority == Authority::App && !url.is_empty(), changed.contains(&"picture_url"));
    if is_new || is_from_app && !settings.picture_from_app {
        settings.picture_from_app = is_from_app;
        changed.extend((!is_new).then_some("picture_url"));
    }
}

fn change_pins(
    context: &mut CommandContext<'_, '_>,
    append: &Append,
    change: &ConversationChange,
    pins: &mut Vec<Pin>,
) -> Result<(), Refusal> {
    pins.retain(|pin| Some(pin.message_id) != change.unpin);
    let Some(message_id) = change.pin.filter(|id| pins.iter().all(|pin| pin.message_id != *id)) else { return Ok(()) };
    if pins.len() >= PINS_MAX {
        return Err(Refusal::LimitReached(format!(
            "a conversation can have at most {PINS_MAX} pinned messages; unpin one first"
        )));
    }
    pins.push(Pin { message_id, message_seq: target(context, append, message_id)?.seq });
    Ok(())
}

fn change_invitations(
    context: &CommandContext<'_, '_>,
    append: &Append,
    change: &ConversationChange,
    invitations: &mut Vec<Invitation>,
) -> Result<(), Refusal> {
    let new = change.invite.as_ref().map(|invite| Invitation {
        id: Invitation::id_of(context.id, &invite.code),
        created_by: if append.authority == Authority::App { APP } else { append.sender },
        expires_at_ms: invite.expires_at_ms,
        seq: context.conversation.last_seq.next(),
    });
    let ends = |it: &mut Invitation| {
        change.withdraw.as_ref() == Some(&it.id) || new.as_ref().is_some_and(|new| new.id == it.id)
    };
    for ended in invitations.extract_if(.., ends) {
        if ended.created_by != append.sender {
            context.conversation.allow(append, Act::WithdrawOthersInvitation)?;
        }
    }
    let Some(new) = new else { return Ok(()) };
    if new.expires_at_ms <= context.moment.now_ms {
        return Err(Refusal::Invalid("`expires_at_ms` is in the past: expected milliseconds since 1970".into()));
    }
    invitations.retain(|it| it.expires_at_ms > context.moment.now_ms);
    if invitations.len() >= INVITATIONS_MAX {
        return Err(Refusal::LimitReached(format!(
            "a group can have at most {INVITATIONS_MAX} invitations; withdraw one first"
        )));
    }
    invitations.push(new);
    Ok(())
}
