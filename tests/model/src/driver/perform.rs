//! Takes a step to its end, also where that is in the background, and learns the ids that it has made.

use serde_json::{Value, json};

use super::{
    Driver, Retry, list,
    transport::{Refusal, Reply, Request},
};
use crate::{
    canary::{self, Canary},
    steps::{Action, Chat, Extra, Lines, No, PEOPLE, Step, User},
};

impl Driver<'_> {
    pub(super) async fn perform(&mut self, step: &Step) -> Result<(), Refusal> {
        match step.action {
            Action::Send(_, ref extras) | Action::Edit(_, ref extras) | Action::Schedule(_, ref extras, _)
                if extras.contains(&Extra::File) =>
            {
                self.upload(step).await?;
            }
            Action::SignIn(lines) => {
                let name = self.names.text(step.no) + if lines == Lines::Two { "\nand more" } else { "" };
                self.sign_in(step.by, Some(&name)).await;
            }
            Action::Repeat(no) => self.repeat(no).await,
            Action::Due(no) => self.send_scheduled(no).await?,
            Action::Wait => self.await_scheduled(step).await?,
            _ => {}
        }
        let Some(request) = self.request(step) else { return Ok(()) };
        let reply = self.transport.call(step.by, step.via, &request).await;
        self.sent.insert(step.no, request);
        if reply.as_ref().is_err_and(|it| it.code == "held") {
            let newest = self.of_user(step.by, json!({ "order": "newest" }));
            let page = self.transport.as_app("reports", newest).await?;
            let is_new = |id: &&Value| self.names.reports.values().all(|known| known != *id);
            let id = list(&page["reports"]).iter().map(|it| &it["report_id"]).find(is_new).cloned();
            self.names.reports.insert(step.no, id.unwrap_or_default());
        }
        self.follow(step, reply?).await
    }

    async fn follow(&mut self, step: &Step, mut reply: Value) -> Result<(), Refusal> {
        match step.action {
            Action::Send(..) | Action::React(_) => self.names.learn_event(step.no, &reply["message"]),
            Action::Retry(no) if reply["message"]["id"] != self.names.ids[&no] => {
                return Err(Refusal::new("another event", reply));
            }
            Action::AddFollowers(chat, ref users) => {
                let (next, _) = self.model.after(step).expect("the step is being taken");
                let is_listed = |user: User| list(&reply["left_out"]).iter().any(|id| self.user(id) == Some(user));
                if users.iter().any(|user| is_listed(*user) != next.is_left_out(chat, *user)) {
                    return Err(Refusal::new("a wrong `left_out`", reply));
                }
            }
            Action::Report(_) => self.names.reports.extend([(step.no, reply["report_id"].take())]),
            Action::Accept(no) => self.await_release(no).await?,
            Action::Sanction(user, ..) => {
                self.names.ids.insert(step.no, reply["sanction_id"].take());
                self.transport.account_changed(user);
            }
            Action::Lift(user, _) | Action::Disable(user) | Action::Enable(user) => {
                self.transport.account_changed(user)
            }
            Action::RemoveMessages(..) => self.names.ids.extend([(step.no, reply["removal_id"].take())]),
            Action::Export(user) => self.await_job("export", self.id(user).into()).await?,
            Action::Erase(user) => {
                self.await_job("erasure", reply["pseudonym"].take()).await?;
                self.transport.account_changed(user);
            }
            Action::Merge(from, into) => {
                self.await_job("merge", self.id(from).into()).await?;
                self.transport.account_changed(from);
                self.transport.account_changed(into);
            }
            _ => {}
        }
        Ok(())
    }

    /// An answer may echo its request. The rest of it must be what the cluster may still have.
    async fn repeat(&mut self, no: No) {
        let Some(&Step { by, via, .. }) = self.taken.iter().find(|it| it.no == no) else { return };
        let (request, mut allowed) = (self.sent[&no].clone(), self.model.readable(User::App));
        allowed.extend(canary::find(request.1.to_string().as_bytes()).map(|(_, canary)| canary));
        allowed.extend(PEOPLE.map(Canary::Id));
        let mut retry = Retry::new(self.stage);
        loop {
            let answer = self.transport.call(by, via, &request).await.unwrap_or_else(|refusal| refusal.error);
            let leaks = self.leaks("a repeated answer", &answer.to_string(), &allowed);
            if leaks.is_empty() || !retry.waits().await {
                return leaks.into_iter().for_each(|it| self.fail(it.kind, format!("{}: {answer}", it.detail)));
            }
        }
    }

    async fn upload(&mut self, step: &Step) -> Result<(), Refusal> {
        let canary = Canary::File(step.no).text(self.names.world);
        let file = json!({ "filename": canary, "content_type": "application/json", "size_bytes": canary.len() });
        let upload = self.transport.call(step.by, step.via, &Request("announce upload", file)).await?;
        self.transport.in_bucket("PUT", &upload["upload_url"], Some(&canary)).await?;
        let proof = json!({ "attachment_id": upload["attachment_id"], "filename": canary, "ticket": upload["ticket"] });
        let attachment = self.transport.call(step.by, step.via, &Request("complete upload", proof)).await?;
        self.names.attachments.insert(step.no, attachment);
        Ok(())
    }

    async fn send_scheduled(&mut self, no: No) -> Result<(), Refusal> {
        let (temp_id, mut retry) = (self.names.temp_id(no), Retry::new(self.stage));
        loop {
            self.stage.bring_forward(&temp_id).await;
            let waits = retry.waits().await;
            if self.stage.hold_if_postponed(&temp_id).await {
                return if self.model.is_held_back(no) { Ok(()) } else { Err(Refusal::new("a wait", Value::Null)) };
            }
            match self.outcome_of_scheduled(no).await {
                Some(Ok(())) if self.model.is_held_back(no) => return Err(Refusal::new("no wait", Value::Null)),
                Some(outcome) => return outcome,
                None if waits => {}
                None => return Err(Refusal::new("no end", Value::Null)),
            }
        }
    }

    /// Each message whose time has passed is sent or fails, as in the model.
    async fn await_scheduled(&mut self, wait: &Step) -> Result<(), Refusal> {
        let (next, _) = self.model.after(wait).expect("the step is being taken");
        for no in self.model.due_soon() {
            let mut retry = Retry::new(self.stage);
            loop {
                match (self.outcome_of_scheduled(no).await, next.messages.contains_key(&no)) {
                    (Some(Ok(())), true) | (Some(Err(_)), false) => break,
                    (Some(Ok(())), false) => return Err(Refusal::new("a message", no.into())),
                    (Some(Err(refusal)), true) => return Err(refusal),
                    (None, _) if retry.waits().await => {}
                    (None, _) => return Err(Refusal::new("no end", no.into())),
                }
            }
        }
        Ok(())
    }

    async fn outcome_of_scheduled(&mut self, no: No) -> Option<Result<(), Refusal>> {
        Some(match self.stage.outcome_of_scheduled(&self.names.temp_id(no)).await? {
            Ok(()) => self.look_up(no, self.model.continuation(self.model.scheduled[&no].writing.chat)).await,
            Err(code) => Err(Refusal::new(&code, Value::Null)),
        })
    }

    async fn await_release(&mut self, no: No) -> Result<(), Refusal> {
        let Some(chat) = self.model.reports[&no].held.as_ref().map(|it| it.chat) else { return Ok(()) };
        let has_ended = |it: &Value| it["message_id"].is_string() || it["resolution"]["failed"].is_string();
        let report = self.poll("report", json!({ "report_id": self.names.reports[&no] }), has_ended).await?;
        match report["resolution"]["failed"].as_str() {
            Some(code) => Err(Refusal::new(code, Value::Null)),
            None => self.look_up(no, chat).await,
        }
    }

    /// Finds an event that was committed in the background. It is the newest, which stays even if it expires.
    async fn look_up(&mut self, no: No, chat: Chat) -> Result<(), Refusal> {
        let page = self.transport.as_app("history", self.in_chat(chat, json!({ "limit": 1 }))).await?;
        self.names.learn_event(no, &page["events"][0]);
        if page["events"][0]["temp_id"] == self.names.temp_id(no) {
            Ok(())
        } else {
            Err(Refusal::new("no event", page))
        }
    }

    async fn await_job(&mut self, name: &'static str, user_id: Value) -> Result<(), Refusal> {
        let has_ended = |job: &Value| job["state"] == "done" || job["state"] == "failed";
        let job = self.poll(name, json!({ "user_id": user_id }), has_ended).await?;
        if job["state"] == "done" { Ok(()) } else { Err(Refusal::new("failed", job)) }
    }

    async fn poll(&mut self, name: &'static str, fields: Value, has_ended: impl Fn(&Value) -> bool) -> Reply {
        let mut retry = Retry::new(self.stage);
        loop {
            let waits = retry.waits().await;
            match self.transport.as_app(name, fields.clone()).await? {
                answer if has_ended(&answer) => return Ok(answer),
                answer if !waits => return Err(Refusal::new("no end", answer)),
                _ => {}
            }
        }
    }
}
