import type { ReactNode } from "react";
import type { EncryptionScreens, IconName } from "tertulia-react-native/screens";

import { About } from "./About";
import { Devices } from "./Devices";
import { Recovery } from "./Recovery";
import { SafetyNumber } from "./SafetyNumber";
import { wordsOf } from "./words";

export const entries: EncryptionScreens["entries"] = (subject, { texts, overlay }) => {
  const entry = (id: "encryption" | "safetyNumber" | "devices" | "recoveryKey", icon: IconName, sheet: ReactNode) => ({
    id,
    icon,
    label: wordsOf(texts).text(id),
    run: () => overlay.open(sheet),
  });
  if (subject.type === "settings")
    return [entry("devices", "sliders", <Devices />), entry("recoveryKey", "lock", <Recovery />)];
  // Encryption is for up to 500 members.
  if (subject.conversation.kind === "large_group") return [];
  if (subject.type === "member") return [entry("safetyNumber", "shield", <SafetyNumber userId={subject.userId} />)];
  const isOffered = subject.type === "details" && subject.conversation.isActive;
  return isOffered ? [entry("encryption", "lock", <About conversationId={subject.conversation.id} />)] : [];
};

export const groupOption: EncryptionScreens["groupOption"] = (texts) => {
  const { text } = wordsOf(texts);
  return { label: text("require"), detail: text("requireHint") };
};

export const signOutHint: EncryptionScreens["signOutHint"] = (texts) => wordsOf(texts).text("signOutHint");
