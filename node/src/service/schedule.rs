//! Handles routers' calls about scheduled messages.

use tertulia_runtime::rpc::Responder;
use tertulia_wire::{
    Trace,
    cluster::{Answer, Call, Refusal},
};

use super::NodeService;

impl NodeService {
    pub(super) fn schedule_call(&self, trace: Option<Trace>, call: Call, reply: Responder) {
        match call {
            Call::ChangeSchedule(change) => match self.slot(|map| map.slot_of_user(change.user())) {
                Ok((slot, serving)) => self.shared.schedule.change(slot, serving, *change, reply),
                Err(refusal) => reply.refuse(refusal),
            },
            Call::Schedule { user, conversation } => match self.slot(|map| map.slot_of_user(user)) {
                Ok((slot, serving)) => self.read(serving, trace, reply, |shared| async move {
                    let found = shared.store(serving)?.schedule(slot, serving.epoch, user, conversation).await;
                    found.map(Answer::Schedule).map_err(|error| shared.refusal(&error))
                }),
                Err(refusal) => reply.refuse(refusal),
            },
            _ => reply.refuse(Refusal::Internal),
        }
    }
}
