import type { MessageItem } from "tertulia-client";

import { part } from "../parts";
import { Icon } from "../ui/Icon";

export interface TicksProps {
  progress: NonNullable<MessageItem["progress"]>;
}

const ICONS = { pending: "clock", sent: "check", delivered: "checks", read: "checks", failed: "warning" } as const;

export const Ticks = part("Ticks", function Ticks({ progress }) {
  return (
    <Icon
      name={ICONS[progress]}
      size={16}
      tone={progress === "read" ? "read" : progress === "failed" ? "bad" : "quiet"}
    />
  );
});
