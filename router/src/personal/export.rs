//! The steps of an export. Each line is an object as the API shows it, with its `type`.

mod owned;

use std::collections::BTreeSet;

use anyhow::{Context as _, anyhow, ensure};
use serde::Serialize;
use serde_json::{Value, json};
use tertulia_cluster_client::Key;
use tertulia_runtime::clock::unix_ms;
use tertulia_shard_map::{ConversationId, Seq, UserId};
use tertulia_wire::{
    client::{ClientEventKind, Event, HasContent},
    cluster::{
        Action, AfterSave, BlocksRead, ExportPart, Reader, WrittenSetting,
        call::{self, Request},
    },
    decode_message,
    reports::{ReportRecord, ReportSummary},
    sanctions::SanctionKind,
};

use super::{
    Attempt, LEASE_MS, PermanentFailure,
    archive::{Archive, Packed},
};
use crate::{
    attachments::{Attachments, FileContent, Folder},
    commands::{conversation_row, profile, schedule_of},
};

const FORMAT: u32 = 1;
/// A part is packed once it has this size. A larger file is a download of its own.
const PART_BYTES: usize = 32 * 1024 * 1024;
/// Small enough that the list of parts fits into one frame between processes.
const PARTS_MAX: usize = 4096;
const PAGE: u32 = 100;

struct Export<'a> {
    attempt: &'a Attempt,
    bucket: &'a Attachments,
    /// Whose data is being read: the job's user, or an account that was merged into theirs.
    user: UserId,
    expires_at_ms: i64,
    archive: Archive,
    parts: Vec<ExportPart>,
    /// The conversations found so far that belong to one of the accounts.
    owned: Vec<ConversationId>,
}

#[derive(Serialize)]
struct Line<T> {
    #[serde(rename = "type")]
    kind: &'static str,
    data: T,
}

impl Attempt {
    pub(super) async fn export(&self) -> anyhow::Result<()> {
        let (context, user) = (&self.context, self.user);
        let bucket = context.bucket.as_ref().ok_or(PermanentFailure("an export needs a bucket: see [attachments]"))?;
        let _turn = context.exports.acquire().await?;
        bucket.empty(Folder::Exports, user).await.context("failed to delete the previous export")?;
        let expires_at_ms = unix_ms() + context.export_ttl.as_millis() as i64;
        let mut export = Export {
            attempt: self,
            bucket,
            user,
            expires_at_ms,
            archive: Archive::new(),
            parts: Vec::new(),
            owned: Vec::new(),
        };
        export
            .line("export", || json!({ "version": FORMAT, "user_id": user, "started_at_ms": self.started_at_ms }))
            .await?;
        export.lines_of_user().await?;
        let former_ids = context.calls.profile_fields(user).await?.former_ids;
        for &former in &former_ids {
            export.user = former;
            export.line("former_account", || json!({ "user_id": former })).await?;
            export.lines_of_user().await?;
        }
        let (accounts, mut files_of_others) = ([vec![user], former_ids].concat(), BTreeSet::new());
        for conversation in std::mem::take(&mut export.owned) {
            files_of_others.extend(export.whole(conversation, &accounts).await?);
        }
        for account in accounts {
            export.files(account).await?;
        }
        for key in files_of_others {
            export.file(key).await?;
        }
        export.pack().await?;
        self.progress.send_modify(|it| (it.parts, it.expires_at_ms) = (export.parts, Some(expires_at_ms)));
        Ok(())
    }
}

impl Export<'_> {
    async fn lines_of_user(&mut self) -> anyhow::Result<()> {
        self.account().await?;
        self.keys().await?;
        self.reports().await?;
        self.conversations().await?;
        self.events().await
    }

    async fn ask<R: Request>(&self, request: R) -> anyhow::Result<R::Reply> {
        self.attempt.context.calls.ask(Key::User(self.user), request).await
    }

    /// `data` is called again if it names users whose ids' texts have to be fetched.
    async fn line<T: Serialize>(
        &mut self,
        kind: &'static str,
        data: impl Fn() -> T + Send + Sync,
    ) -> anyhow::Result<()> {
        let encode = || serde_json::to_vec(&Line { kind, data: data() });
        let json = self.attempt.context.calls.0.with_texts(encode, None).await;
        self.archive.line(&json.map_err(|_| anyhow!("failed to fetch external user ids"))??)?;
        self.pack_if_full().await
    }

    async fn pack_if_full(&mut self) -> anyhow::Result<()> {
        if self.archive.bytes() >= PART_BYTES { self.pack().await } else { Ok(()) }
    }

    async fn pack(&mut self) -> anyhow::Result<()> {
        if self.archive.bytes() == 0 {
            return Ok(());
        }
        // Check the lease first: an erasure removes the job, and no part may be uploaded after that.
        ensure!(self.attempt.save(AfterSave::DueInMs(LEASE_MS)).await?, "this router no longer holds the job's lease");
        let Packed { name, zip } = self.archive.pack()?;
        let size_bytes = zip.len() as u64;
        let key = self
            .bucket
            .put_export(self.attempt.user, &name, zip, self.expires_at_ms)
            .await
            .context("failed to upload an export part")?;
        self.add_part(name, key, size_bytes)
    }

    fn add_part(&mut self, name: String, key: String, size_bytes: u64) -> anyhow::Result<()> {
        ensure!(self.parts.len() < PARTS_MAX, PermanentFailure("the export has more than 4,096 parts"));
        self.parts.push(self.bucket.export_part(name, key, size_bytes, self.attempt.context.export_ttl)?);
        Ok(())
    }

    /// Exports push attempts. Their errors are omitted, because they describe the cluster's setup.
    async fn push_attempts(&mut self) -> anyhow::Result<()> {
        for it in self.ask(call::notify::Attempts { user: self.user }).await? {
            let (conversation, seq) = it.subject.position().unzip();
            let attempt = json!({
                "at_ms": it.at_ms, "kind": it.subject.kind(), "conversation_id": conversation, "seq": seq,
                "device_id": it.device, "outcome": it.outcome,
            });
            self.line("push_attempt", || &attempt).await?;
        }
        Ok(())
    }

    async fn account(&mut self) -> anyhow::Result<()> {
        let user = self.user;
        if let Some(record) = self.attempt.context.calls.profile(user).await? {
            self.line("profile", || with(json!(profile(record.clone(), user)), "disabled", record.disabled.into()))
                .await?;
            let sanctions = record.fields.value().sanctions;
            for sanction in sanctions.all().iter().filter(|it| it.kind != SanctionKind::Shadow) {
                self.line("sanction", || sanction).await?;
            }
            for (room, until_ms) in record.fields.value().grants.all() {
                self.line("grant", || json!({ "conversation_id": room, "expires_at_ms": until_ms })).await?;
            }
        }
        for it in self.ask(call::Devices { user }).await? {
            let device = json!({
                "device_id": it.device, "platform": it.platform.as_str(), "app_version": it.app_version,
                "registered_at_ms": it.registered_at_ms, "options": it.options.value(),
            });
            self.line("device", || &device).await?;
        }
        let settings = self.ask(call::NotificationSettings { user }).await?;
        let mutes: Vec<Value> = settings
            .mutes
            .iter()
            .map(|it| json!({ "conversation_id": it.conversation, "until_ms": it.until_ms }))
            .collect();
        let chosen = settings.preferences.value();
        let notifications = json!({
            "quiet_hours": settings.quiet, "time_zone": chosen.time_zone, "mutes": mutes,
            "previews": chosen.previews.unwrap_or(true),
        });
        self.line("notifications", || &notifications).await?;
        self.push_attempts().await?;
        let all = self.ask(call::Schedule { user, conversation: None }).await?;
        for message in schedule_of(user, all).messages {
            self.line("scheduled_message", || &message).await?;
        }
        let mut after = None;
        loop {
            let page = self.ask(BlocksRead { user, after, limit: PAGE }).await?;
            for blocked in &page.users {
                self.line("block", || json!({ "user_id": blocked })).await?;
            }
            after = page.users.last().copied().filter(|_| page.has_more);
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn keys(&mut self) -> anyhow::Result<()> {
        let (user, slot) = (self.user, self.attempt.context.calls.map()?.slot_of_user(self.user));
        for it in self.ask(call::keys::Devices { slot, users: vec![user] }).await? {
            let device = json!({
                "device_id": it.address.device, "name": it.name, "identity_key": it.identity_key, "signing_key": it.signing_key,
            });
            self.line("key_device", || &device).await?;
        }
        if let Some(body) = self.ask(call::keys::BackupHeader { user }).await? {
            self.line("key_backup", || json!({ "body": body })).await?;
        }
        let mut after = None;
        loop {
            let (mut entries, has_more) = self.ask(call::keys::BackupEntries { user, after, limit: PAGE }).await?;
            for entry in &entries {
                self.line("key_backup_entry", || json!({ "id": entry.id, "body": entry.body })).await?;
            }
            after = entries.pop().filter(|_| has_more).map(|last| last.id);
            if after.is_none() {
                return Ok(());
            }
        }
    }

    async fn reports(&mut self) -> anyhow::Result<()> {
        let mut after = None;
        loop {
            let reports = self.ask(call::personal::Reports { user: self.user, after }).await?;
            for report in &reports {
                self.line("report", || own_part_of(report)).await?;
            }
            let Some(last) = reports.last() else { return Ok(()) };
            after = Some(last.summary.report_id);
        }
    }

    async fn conversations(&mut self) -> anyhow::Result<()> {
        for row in self.attempt.context.calls.inbox(self.user).await? {
            self.line("conversation", || conversation_row(row.clone())).await?;
        }
        Ok(())
    }

    async fn events(&mut self) -> anyhow::Result<()> {
        let (calls, user) = (self.attempt.context.calls.clone(), self.user);
        let slots: Vec<_> = calls.map()?.slot_count().slots().collect();
        for (done, &slot) in slots.iter().enumerate() {
            let involvements = calls.involvements(slot, user).await?;
            self.owned.extend(calls.owned(slot, user, &involvements).await?);
            for involvement in involvements {
                // Anybody can ban any id, so export a ban only if it cannot reveal a group of another team.
                if let Some(at_ms) = involvement.banned_at_ms
                    && let Some(group) = calls.label(involvement.conversation).await?
                    && (involvement.has_events || group.team == calls.profile_fields(user).await?.team)
                {
                    self.line("ban", || json!({ "conversation_id": involvement.conversation, "created_at_ms": at_ms }))
                        .await?;
                }
                let mut next = involvement.has_events.then_some(Seq::ZERO);
                while let Some(after) = next {
                    let (events, up_to, has_more) = calls.log_page(involvement.conversation, user, after).await?;
                    for mut record in events {
                        // A shadowed event, as its sender sees it.
                        record.reveal(Reader::Member(user));
                        self.line("event", || own_words(Event::of_record(&record).0)).await?;
                    }
                    next = has_more.then_some(up_to);
                }
            }
            self.attempt.searched(done + 1, slots.len());
        }
        Ok(())
    }

    async fn file(&mut self, key: String) -> anyhow::Result<()> {
        match self.bucket.read_file(&key, PART_BYTES as u64).await.context("failed to read a file")? {
            // The entry is named by the file's key, by which messages refer to it.
            FileContent::Bytes(bytes) => self.archive.file(&key, &bytes)?,
            FileContent::TooLarge { size_bytes } => self.add_part(key.replace('/', "-"), key, size_bytes)?,
            FileContent::Gone => {}
        }
        self.pack_if_full().await
    }

    async fn files(&mut self, user: UserId) -> anyhow::Result<()> {
        let mut from = None;
        loop {
            let (keys, next) = self.bucket.files_of(user, from).await.context("failed to list the user's files")?;
            for key in keys {
                self.file(key).await?;
            }
            from = next;
            if from.is_none() {
                return Ok(());
            }
        }
    }
}

/// Removes the settings that an update did not change, because other users may have written them.
/// Of a decision or a retry, which copies somebody else's answer, it keeps only `answer`.
fn own_words(mut event: Event) -> Event {
    if event.kind == ClientEventKind::Edit && event.answer.is_some() {
        event.answer = event.take_content().answer;
    }
    if let Some(settings) = &mut event.settings {
        for setting in WrittenSetting::ALL.iter().filter(|it| !it.is_among(&event.changed)) {
            setting.clearing().apply(settings);
        }
    }
    event
}

/// The parts of a report that the user wrote or chose. Its resolution is only for moderators.
fn own_part_of(report: &ReportRecord) -> Value {
    let ReportSummary { report_id, kind, user_id, conversation_id, message_id, reason, created_at_ms, .. } =
        &report.summary;
    // The other messages of the evidence are what others wrote.
    let held = report.evidence.as_ref().and_then(|it| it.particulars.value().held).and_then(|held| match held.action {
        Action::Message { body } | Action::Edit { body, .. } => decode_message(&body).ok(),
        _ => None,
    });
    let (content, link) = held.map_or((None, None), |body| (body.content, body.link));
    json!({
        "report_id": report_id, "kind": kind.as_str(), "user_id": user_id, "conversation_id": conversation_id,
        "message_id": message_id, "reason": reason, "comment": report.comment, "held_content": content,
        "held_link": link, "created_at_ms": created_at_ms,
    })
}

fn with(mut object: Value, name: &str, value: Value) -> Value {
    object[name] = value;
    object
}
