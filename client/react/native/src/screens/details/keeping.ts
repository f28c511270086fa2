// Menu entries that the list and the details share.

import type { KeptChange } from "tertulia-client";
import { useClient, type ConversationInfo, type ConversationRow } from "tertulia-react";

import { useDialogs } from "../ui/dialogs";
import { useTexts } from "../words/context";

/** The end of the year 9999. */
const FOR_EVER_MS = 253_402_300_799_000;
const MUTE_SECONDS = [3_600, 28_800, 604_800, Infinity];

export function useKeeping() {
  const [t, client, { choose, danger, entry }] = [useTexts(), useClient(), useDialogs()];
  return ({ conversation, isPinned, isMuted, isArchived }: ConversationInfo | ConversationRow) => {
    const keep = (change: KeptChange) => client.keep(conversation, change);
    const times = MUTE_SECONDS.map((seconds) => ({
      id: String(seconds),
      label: seconds === Infinity ? t.muteAlways : t.format.duration(seconds),
      run: () => keep({ muted_until_ms: Math.min(FOR_EVER_MS, Date.now() + seconds * 1000) }),
    }));
    return {
      pin: entry(isPinned ? "unpin" : "pin", "pin", () => keep({ pinned: !isPinned })),
      mute: isMuted
        ? entry("unmute", "bell", () => keep({ muted_until_ms: 0 }))
        : entry("mute", "bellOff", () => choose(t.mute, times)),
      archive: entry(isArchived ? "unarchive" : "archive", "archive", () => keep({ archived: !isArchived })),
      leave:
        conversation.isGroup &&
        conversation.isActive &&
        danger("leave", "signOut", t.leaveTitle, t.leaveHint, () => client.groups.leave(conversation)),
    };
  };
}
