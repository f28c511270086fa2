//! Runs a user's change of what others see of their profile.

use tertulia_cluster_client::Key;
use tertulia_wire::{
    client::{ErrorCode, ErrorReply, Moderation, ModerationKind},
    cluster::{CallReply, SetProfile},
};

use super::{Failure, Outcome, Steps, screened::count};
use crate::moderation::{Names, Screen, Screener, Stop};

#[derive(Debug, Clone, PartialEq)]
pub struct ScreenedProfile {
    pub change: SetProfile,
    stop: Option<Stop>,
    moderation: Screener,
}

impl ScreenedProfile {
    /// `None` if moderation has nothing to do.
    pub(super) fn of(change: &SetProfile, screen: Screen<'_>) -> Option<Self> {
        let names = Some(Names::of_profile(change)).filter(|it| !it.is_empty())?;
        let (stop, moderation) = (screen.examine_profile(&names), screen.moderation);
        (stop.is_some() || change.name.is_some() || moderation.hook_wants_names()).then(|| Self {
            change: change.clone(),
            stop,
            moderation: moderation.clone(),
        })
    }

    pub(super) async fn carry_out(&self, steps: &Steps<'_>) -> Outcome {
        let mut stop = self.stop.clone();
        if stop.is_none() && self.change.name.is_some() {
            match steps.routes.profile(self.change.user, steps.deadline, steps.trace).await {
                Ok(Some(profile)) if self.moderation.keeps_name_of(&profile) => {
                    let why = "the app has given this name, and only its back end changes it";
                    stop = Some(Stop::Forbidden(ErrorReply::new(ErrorCode::Forbidden, why)));
                }
                Ok(_) => {}
                Err(unanswered) => return Outcome::Failed(unanswered.into()),
            }
        }
        if stop.is_none() && self.moderation.hook_wants_names() {
            // The command has no `temp_id`, so a retry cannot be recognised.
            let key = format!("{:032x}", rand::random::<u128>());
            stop =
                self.moderation.ask_hook_about(steps.routes, &key, &Names::of_profile(&self.change), steps.trace).await;
        }
        let error = match stop {
            None => {
                return steps
                    .ask(Key::User(self.change.user), self.change.clone())
                    .await
                    .map(CallReply::SetProfile)
                    .into();
            }
            Some(Stop::Barred(error) | Stop::Forbidden(error)) => error,
            Some(Stop::Hold { reason, .. }) => Moderation::new(ModerationKind::Refused, reason).into(),
            Some(Stop::Refuse { rule, for_sender }) => {
                count("refused", &rule);
                for_sender.into()
            }
        };
        Outcome::Failed(Failure::Stopped(Box::new(error)))
    }
}
