//! Handles the calls about files that may have no message.

use tertulia_runtime::rpc::Responder;
use tertulia_wire::{
    Trace,
    cluster::{CallReply, RetentionCall},
};

use super::NodeService;

impl NodeService {
    pub(super) fn retention_call(&self, trace: Option<Trace>, call: RetentionCall, reply: Responder) {
        let (retention, directory) = (self.shared.retention.clone(), self.shared.directory.clone());
        self.spawn(trace, async move {
            let answer = match call {
                RetentionCall::ReleasedFiles => retention.released_files().await,
                RetentionCall::SettleFiles(files) => retention.settle_files(files).await,
                RetentionCall::ReleaseFiles { uploader, keys, at_ms } => {
                    retention.release_files(uploader, keys, at_ms).await
                }
                RetentionCall::UnusedFiles { from } => retention.unused_files(&directory, from).await,
                RetentionCall::ListedFiles { from, page } => Ok(retention.listed_files(from, page)),
            };
            reply.send(answer.map_or_else(CallReply::Refused, CallReply::Retention));
        });
    }
}
