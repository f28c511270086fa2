import { CommandError } from "tertulia-client";

/** The bytes of a group's name. */
export const NAME_MAX = 128;

/** Refuses at once what the server would refuse after the outbox. */
export function checkedName(typed: string) {
  const name = typed.replace(/\s+/g, " ");
  if (new TextEncoder().encode(name).length <= NAME_MAX) return name;
  throw new CommandError({ code: "name_too_long", message: `a name has at most ${NAME_MAX} bytes`, retryable: false });
}
