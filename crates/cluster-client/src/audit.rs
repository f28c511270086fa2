//! Routes a router's or a worker's audit entries to the node that owns the audit log.

use std::{sync::Arc, time::Duration};

use tertulia_runtime::{
    audit::{Auditor, NotStored},
    tasks::Supervisor,
};
use tertulia_wire::{audit::SLOT, cluster::call};
use tokio::time::Instant;

use super::{Key, Routes};

const APPEND_TIMEOUT: Duration = Duration::from_secs(2);

impl Routes {
    /// Starts this process's auditor.
    pub fn auditor(self: &Arc<Self>, supervisor: &Supervisor) -> Auditor {
        let routes = self.clone();
        Auditor::start(supervisor, move |acts| {
            let routes = routes.clone();
            async move {
                let deadline = Instant::now() + APPEND_TIMEOUT;
                routes.ask_once(Key::Slot(SLOT), call::audit::Append(acts), deadline, None).await.map_err(|_| NotStored)
            }
        })
    }
}
