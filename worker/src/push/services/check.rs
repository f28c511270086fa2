//! Tries each app's push credentials for `tertuliactl doctor`, without notifying any device.

use std::time::Duration;

use futures_util::future::join_all;
use tertulia_shard_map::{ConversationId, Seq};
use tertulia_wire::cluster::Check;
use tokio::time::timeout;

use super::{App, Services};
use crate::push::{Platform, Push, PushOutcome, Route, Target, Withdrawal, Withdrawn};

const RESPONSE_TIMEOUT: Duration = Duration::from_secs(8);

impl Services {
    pub async fn check(&self) -> Vec<Check> {
        let (apps, mut checks) = (self.apps.get(), Vec::new());
        for (name, app) in apps.iter() {
            checks.push(app.check(name.as_deref()));
        }
        let mut checks = join_all(checks).await.concat();
        if !self.reaches_phones() {
            checks.push(Check::warning("push", "phones are not notified", "set up FCM, APNs or Expo in [push]"));
        }
        checks
    }
}

impl App {
    async fn check(&self, name: Option<&str>) -> Vec<Check> {
        let fcm = async { Some(self.fcm.as_ref()?.check().await) };
        let expo = async { Some(self.expo.as_ref()?.receipts(&["0"]).await.map(drop).map_err(why)) };
        // Apple looks at a device's token only once it has accepted the key.
        let apns = async {
            let nobody = Target {
                device: String::new(),
                platform: Platform::Ios,
                token: "0".repeat(64),
                route: Route::default(),
            };
            let (conversation, what) = (ConversationId::from_u128(0), Withdrawn::UpTo(Seq::ZERO));
            let nothing = Withdrawal { user: String::new(), conversation, badge: 0, what };
            Some(match self.apns.as_ref()?.production.send(&nobody, Push::Withdraw(&nothing), &self.scheme).await {
                PushOutcome::InvalidToken | PushOutcome::InvalidSince { .. } | PushOutcome::Sent => Ok(()),
                other => Err(why(other)),
            })
        };
        let tried = tokio::join!(
            timeout(RESPONSE_TIMEOUT, fcm),
            timeout(RESPONSE_TIMEOUT, apns),
            timeout(RESPONSE_TIMEOUT, expo)
        );
        let section = name.map_or_else(|| "push".to_owned(), |name| format!("push.apps.{name}"));
        let services =
            [("FCM", "fcm_service_account_file", tried.0), ("APNs", "apns", tried.1), ("Expo", "expo", tried.2)];
        let judge = |(service, key, tried): (&str, &str, Result<Option<Result<(), String>>, _>)| {
            let subject = name.map_or_else(|| service.to_owned(), |name| format!("{service} of {name}"));
            Some(match tried.unwrap_or_else(|_| Some(Err("does not answer".to_owned())))? {
                Ok(()) => Check::ok(subject, "accepts the credentials"),
                Err(why) => {
                    Check::problem(subject, why, format!("check {section}.{key}, and that workers reach the service"))
                }
            })
        };
        services.into_iter().filter_map(judge).collect()
    }
}

fn why(outcome: PushOutcome) -> String {
    match outcome {
        PushOutcome::Retry { why, .. } | PushOutcome::Rejected { why } | PushOutcome::Refused { why } => why,
        other => other.as_str().to_owned(),
    }
}
