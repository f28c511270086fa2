import type { Attachment } from "tertulia-client";

import { Icon, MediaIcon, type IconProps } from "../ui/Icon";
import { kindOf } from "./files";

export function FileIcon({ file, ...props }: { file: Partial<Attachment> } & Omit<IconProps, "name">) {
  const kind = kindOf(file);
  if (kind === "video" || kind === "voice")
    return <MediaIcon name={kind === "video" ? kind : "microphone"} {...props} />;
  return <Icon name={kind === "photo" ? kind : "file"} {...props} />;
}
