// Menu entries that the list and the details share.

import type { KeptChange } from "tertulia-client";
import {
  MUTE_SECONDS,
  NOTIFY_CHOICES,
  conversationActions,
  leaveHintOf,
  mutedUntilMs,
  removeConversation,
} from "tertulia-client/views";
import { useClient, type ConversationInfo, type ConversationRow } from "tertulia-react";

import { useDialogs } from "../ui/dialogs";
import { useTexts } from "../words/context";

export function useKeeping() {
  const [t, client, { choose, danger, entry }] = [useTexts(), useClient(), useDialogs()];
  return ({ conversation, isPinned, isMuted, isArchived, notify = "all" }: ConversationInfo | ConversationRow) => {
    const keep = (change: KeptChange) => client.keep(conversation, change);
    const times = MUTE_SECONDS.map((seconds) => ({
      id: String(seconds),
      label: seconds === Infinity ? t.muteAlways : t.format.duration(seconds),
      run: () => keep({ muted_until_ms: mutedUntilMs(seconds, client) }),
    }));
    const choices = NOTIFY_CHOICES.map((id) => ({
      id,
      label: t.notifyChoices[id],
      isChecked: id === notify,
      run: () => keep({ notify: id }),
    }));
    return {
      pin: entry(isPinned ? "unpin" : "pin", "pin", () => keep({ pinned: !isPinned })),
      mute: isMuted
        ? entry("unmute", "bell", () => keep({ muted_until_ms: 0 }))
        : entry("mute", "bellOff", () => choose(t.mute, times)),
      notify: { ...entry("notify", "bell", () => choose(t.notify, choices)), detail: t.notifyChoices[notify] },
      archive: entry(isArchived ? "unarchive" : "archive", "archive", () => keep({ archived: !isArchived })),
      remove:
        conversationActions(client, conversation).remove &&
        danger("deleteChat", "trash", t.deleteChatTitle, t.clearHint, () => removeConversation(client, conversation)),
      unfollow:
        conversationActions(client, conversation).unfollow &&
        entry("unfollow", "signOut", () => client.rooms?.unfollow(conversation.id)),
      leave:
        conversationActions(client, conversation).leave &&
        danger("leave", "signOut", t.leaveTitle, t[leaveHintOf(client, conversation)], () =>
          client.groups.leave(conversation),
        ),
    };
  };
}
