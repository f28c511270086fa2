//! Finds the audit log for a router's or a worker's acts.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::{
    audit::{Auditor, NotStored},
    tasks::Supervisor,
};
use tertulia_wire::{
    audit::{AuditCall, SLOT},
    cluster::Call,
};
use tokio::time::Instant;

use super::{Key, Routes, Verdict};

const APPEND_WITHIN: Duration = Duration::from_secs(2);

impl Routes {
    /// Starts this process's auditor.
    pub fn auditor(self: &Arc<Self>, supervisor: &Supervisor) -> Auditor {
        let routes = self.clone();
        Auditor::start(supervisor, move |acts| {
            let routes = routes.clone();
            async move {
                let call = |_| Call::Audit(Box::new(AuditCall::Append(acts)));
                match routes.attempt(Key::Slot(SLOT), call, Instant::now() + APPEND_WITHIN, None).await.0 {
                    Verdict::Answered(_) => Ok(()),
                    Verdict::Hold { .. } | Verdict::Refused(_) => Err(NotStored),
                }
            }
        })
    }
}
