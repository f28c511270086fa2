import type { ReactNode } from "react";
import { conversationView } from "tertulia-client/views";
import type { EncryptionScreens, IconName } from "tertulia-react-native/screens";

import { About } from "./About";
import { Devices } from "./Devices";
import { Recovery } from "./Recovery";
import { SafetyNumber } from "./SafetyNumber";
import { wordsOf } from "./words";

export const entries: EncryptionScreens["entries"] = (subject, { texts, overlay, client, device }) => {
  const entry = (id: "encryption" | "safetyNumber" | "devices" | "recoveryKey", icon: IconName, sheet: ReactNode) => ({
    id,
    icon,
    label: wordsOf(texts).text(id),
    run: () => overlay.open(sheet),
  });
  if (subject.type === "settings") {
    const recovery = device?.hasSuppliedSecret ? [] : [entry("recoveryKey", "lock", <Recovery />)];
    return [entry("devices", "sliders", <Devices />), ...recovery];
  }
  // Encryption is for up to 500 members.
  if (subject.conversation.kind === "large_group") return [];
  if (subject.type === "member") return [entry("safetyNumber", "shield", <SafetyNumber userId={subject.userId} />)];
  const chat = subject.type === "details" && client && conversationView(client, subject.conversation.id).getSnapshot();
  const isOffered = chat && (chat.mayEncrypt || (chat.isEncrypted && !chat.isEncryptionRefused));
  return isOffered ? [entry("encryption", "lock", <About conversationId={subject.conversation.id} />)] : [];
};

export const groupOption: EncryptionScreens["groupOption"] = (texts) => {
  const { text } = wordsOf(texts);
  return { label: text("require"), detail: text("requireHint") };
};

export const signOutHint: EncryptionScreens["signOutHint"] = (texts) => wordsOf(texts).text("signOutHint");
