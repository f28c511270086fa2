//! The notification of a message: fetches its content, checks that it is still needed, and words it for each device.

use std::time::Duration;

use futures_util::future::join_all;
use reqwest::Url;
use tertulia_cluster_client::Key;
use tertulia_runtime::{clock::unix_ms, config::Domain};
use tertulia_shard_map::Seq;
use tertulia_wire::{
    EventRecord, MessageBody, PushJob, Trace,
    client::{Event, TimerStart},
    cluster::{
        ConversationHeading, DeviceOptions, HistoryRange, HistoryRead, Notification, NotificationDevice,
        NotificationRead, Reader, call,
    },
    decode_message,
};

use super::{
    EarlyExit, Notifier, Sending,
    attempts::DeviceResult,
    finished,
    texts::{Content, Wording},
};
use crate::{
    ask::profile,
    badge::Badge,
    metrics::PUSH_LATENCY_SECONDS,
    push::{self, Push},
};

impl Notifier {
    pub(super) async fn notify(&self, sending: Sending<'_>, job: PushJob) -> Result<Vec<DeviceResult>, EarlyExit> {
        let message = self.message(job).await?;
        let body = decode_message(&message.body).map_err(|_| finished("unreadable"))?;
        let mentioned = body.mentions_all || body.mentions.contains(&job.user);
        let PushJob { user, conversation, seq, event, trace } = job;
        let (sender, created_at_ms, revived) = (message.sender, message.created_at_ms, sending.taken.is_revived);
        let read = NotificationRead { user, conversation, seq, sender, mentioned, revived };
        let (devices, previews) = match self.ask(trace, Key::User(user), read).await? {
            Notification::Wanted { devices, hides_previews, .. } => (devices, !hides_previews),
            Notification::Unneeded(why) => return Err(finished(why.as_str())),
        };
        let devices = self.not_yet_sent(sending.taken, devices).await?;
        let options: Vec<DeviceOptions> = devices.iter().map(|it| it.options.value()).collect();

        let has_templates = options.iter().any(|it| self.texts.apply_to(it));
        let heading =
            async { if has_templates { self.heading(job).await } else { Ok(ConversationHeading::default()) } };
        let badge = async { Ok(Badge::count(&self.routes, user, None, trace).await?) };
        // Check again that the message is not deleted: the mailbox withdraws a notification only for deletions after
        // its answer above.
        let is_withdrawable = devices.iter().any(NotificationDevice::takes_withdrawals);
        let recheck = async { if is_withdrawable { self.message(job).await.map(drop) } else { Ok(()) } };
        let of_sender = async { Ok(profile(&self.routes, trace, sender).await?) };
        let (heading, badge, (), of_sender) = tokio::try_join!(heading, badge, recheck, of_sender)?;
        let is_carried = previews && options.iter().any(|it| it.events);
        let carried = if is_carried { self.carried(&message, trace).await } else { None };

        let (name, avatar) = of_sender.map(|it| (it.name, it.avatar_url)).unwrap_or_default();
        let mut pictures = heading.subject.get().map(|it| it.picture_url.clone()).into_iter().chain(avatar);
        let image = pictures.find(|url| previews && is_shown(url, &self.picture_hosts));
        // The notification would outlast a disappearing message, so it says nothing of the content.
        let body = if message.timer().is_some() { MessageBody::default() } else { body };
        let content = Content { sender: name.as_deref(), heading: &heading, body: previews.then_some(&body) };
        let (user, mut sends) = (self.user_text(user).await?, Vec::new());
        for (device, options) in devices.into_iter().zip(options) {
            let Wording { title, body } = self.texts.of_message(&options, content);
            let notification = push::Notification {
                conversation,
                event,
                seq,
                title,
                body,
                image: image.clone(),
                badge: badge.total(),
                unread_here: badge.of(conversation).map_or(1, |(_, in_badge)| in_badge.max(1)),
                is_direct: conversation.is_direct(),
                user: user.clone(),
                carried: carried.clone().filter(|_| options.events),
                is_test: false,
                expires_in: expires_in(&message),
            };
            sends.push(async move {
                let result = self.send(sending, device, Push::Show(&notification)).await;
                if result.outcome == "sent" {
                    metrics::histogram!(PUSH_LATENCY_SECONDS)
                        .record((unix_ms() - created_at_ms).max(0) as f64 / 1000.0);
                }
                result
            });
        }
        Ok(join_all(sends).await)
    }

    async fn heading(&self, job: PushJob) -> Result<ConversationHeading, EarlyExit> {
        let read = call::notify::Heading { user: job.user, conversation: job.conversation };
        self.ask(job.trace, Key::Conversation(job.conversation), read).await
    }

    /// The event as JSON, for the push to carry. `None` for a disappearing message, because the notification would
    /// outlast it. Also `None` for an agent's answer: its parts must not go to a push service, and a device would store
    /// the event without them as if it were complete.
    async fn carried(&self, message: &EventRecord, trace: Option<Trace>) -> Option<String> {
        let event = Event::from_record(message)
            .ok()
            .filter(|it| message.timer().is_none() && it.answer.is_none() && it.parts.is_none())?;
        self.routes.with_texts(|| serde_json::to_string(&event), trace).await.ok()?.ok()
    }

    /// The message, as the user may see it now.
    async fn message(&self, job: PushJob) -> Result<EventRecord, EarlyExit> {
        let before = Seq::new(job.seq.get().saturating_sub(1));
        let read = HistoryRead {
            conversation: job.conversation,
            reader: Reader::Member(job.user),
            range: HistoryRange::After(before),
            limit: 1,
        };
        let page = self.ask(job.trace, Key::Conversation(job.conversation), read).await?;
        let message = page.events.into_iter().next().filter(|event| event.id == job.event);
        // The job may be for an event that needs no notification: after a take-over, a node queues a large group's
        // newest event without reading it.
        let message =
            message.filter(|event| event.counts_as_message() && !event.is_imported() && event.sender != job.user);
        let message = message.ok_or(finished("not_visible"))?;
        match message.since.as_ref().and_then(|since| since.deleted_at_ms) {
            Some(_) => Err(finished("deleted")),
            None => Ok(message),
        }
    }
}

/// The time until the message disappears, if its timer is running.
fn expires_in(message: &EventRecord) -> Option<Duration> {
    let timer = message.timer().filter(|it| it.from == TimerStart::Sending)?;
    let left_ms = message.created_at_ms + timer.after_ms() - unix_ms();
    Some(Duration::from_millis(left_ms.try_into().unwrap_or(0)))
}

/// Whether a picture's URL uses HTTPS and an allowed host, so that devices may fetch it.
fn is_shown(picture: &str, hosts: &[Domain]) -> bool {
    Url::parse(picture).is_ok_and(|url| url.scheme() == "https") && hosts.iter().any(|it| it.serves(picture))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_picture_is_shown_only_from_an_allowed_https_host() {
        let hosts = [Domain::try_from("cdn.test".to_owned()).unwrap()];
        assert!(is_shown("https://a.cdn.test/ana.png", &hosts) && !is_shown("https://a.cdn.test/ana.png", &[]));
        for stranger in
            ["http://cdn.test/ana.png", "https://mycdn.test/ana.png", "https://cdn.test@else.test/", "ana.png"]
        {
            assert!(!is_shown(stranger, &hosts), "{stranger}");
        }
    }
}
