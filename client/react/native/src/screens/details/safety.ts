// Menu entries for reporting and blocking.

import type { MessageItem, ReportReason, ReportTarget } from "tertulia-client";
import { isolated, nameOf } from "tertulia-client/views";
import { useClient } from "tertulia-react";

import { useEncryption } from "../encryption";
import { useDialogs } from "../ui/dialogs";
import { useTexts } from "../words/context";

/** A comment has at most 2,000 bytes, and a UTF-16 unit takes at most three. */
const COMMENT_MAX = 666;

export function useSafety() {
  const [t, client, { ask, choose, danger, entry, toast }] = [useTexts(), useClient(), useDialogs()];
  const { device } = useEncryption();
  const explain = (target: ReportTarget, reason: ReportReason, message?: MessageItem) => {
    const temp_id = client.newTempId();
    const disclosed = device && message?.decryptState === "decrypted" && message.event;
    const send = (options: { comment: string; temp_id: string }) =>
      disclosed ? device.report(disclosed, reason, options) : client.report(target, reason, options);
    ask({
      title: t.reasons[reason],
      hint: disclosed ? t.reportDiscloses : t.reportHint,
      action: t.reportSend,
      field: { label: t.reportComment, maxLength: COMMENT_MAX, isOptional: true },
      run: (comment) => send({ comment, temp_id }).then(() => toast(t.reported)),
    });
  };
  return {
    report(target: ReportTarget, message?: MessageItem) {
      const reasons = Object.entries(t.reasons).map(([id, label]) => ({
        id,
        label,
        run: () => explain(target, id as ReportReason, message),
      }));
      return { ...entry("report", "flag", () => choose(t.report, reasons)), isDanger: true };
    },
    block(userId: string) {
      if (client.blocks.has(userId)) return entry("unblock", "block", () => client.setBlocked(userId, false));
      return danger("block", "block", t.blockTitle(isolated(nameOf(client, t, userId))), t.blockHint, () =>
        client.setBlocked(userId, true),
      );
    },
  };
}
