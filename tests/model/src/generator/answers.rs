//! The further actions of a seed with agents.

use super::{ANYBODY, APP, Row, USER};
use crate::{
    pools::Pools,
    steps::{Action::*, Extra, No, Via},
};

pub(super) const ROWS: [Row; 5] = [
    (35.0, &[Via::Backend], |p| {
        let question = p.message()?;
        let (chat, approver) = (p.model.messages[&question].chat, p.any([None, Some(p.by), Some(p.by)])?);
        p.by = p.person()?;
        let other = p.any([Extra::File, Extra::Custom, Extra::AppData, Extra::Silent])?;
        Some(Send(chat, vec![Extra::Answer(question, approver), other]))
    }),
    (30.0, ANYBODY, |p| {
        let no = answer(p)?;
        let approver = p.model.messages[&no].body.answer?.approver?;
        p.usually_by([p.model.accounts[&approver].merged_into.unwrap_or(approver)]);
        Some(Approve(no))
    }),
    (20.0, USER, |p| answer(p).map(RetryAnswer)),
    (3.0, USER, |p| p.message().map(StopAnswer)),
    (1.0, APP, |p| p.message().map(StopAnswer)),
];

fn answer(p: &mut Pools<'_>) -> Option<No> {
    let chat = p.chat()?;
    p.recent(p.model.select(|it| it.chat == chat && it.body.answer.is_some()))
}
