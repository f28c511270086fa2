import { CommandError } from "tertulia-client";

/** The most bytes in a group's name. */
export const NAME_MAX = 128;

/** Validates a group's name now, so that the command does not fail later in the outbox. */
export function checkedName(typed: string) {
  const name = typed.replace(/\s+/g, " ");
  if (new TextEncoder().encode(name).length <= NAME_MAX) return name;
  throw new CommandError({ code: "name_too_long", message: `a name has at most ${NAME_MAX} bytes`, retryable: false });
}
