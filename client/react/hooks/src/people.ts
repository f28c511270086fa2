import { useEffect, useMemo } from "react";
import type { PresenceState, Profile, Role } from "tertulia-client";
import { fold } from "tertulia-client/text";

import { useClient } from "./client.ts";
import { useClientValue } from "./values.ts";

/** A user's profile; `undefined` until it is known. */
export function useProfile(userId: string | null | undefined): Profile | undefined {
  return useClientValue((client) => (userId ? client.profileOf(userId) : undefined));
}

/** The presence of the other user of a direct conversation; `null` if it is unknown or not shared. */
export function usePresence(userId: string | null | undefined): PresenceState | null {
  return useClientValue((client) => (userId ? client.presence.of(userId) : null));
}

export interface MemberRow {
  userId: string;
  role: Role;
  name: string | undefined;
  avatarUrl: string | undefined;
  isMe: boolean;
}

export interface Members {
  /** The owner, the admins, then the others, each by name. */
  items: MemberRow[];
  count: number;
  /** The group has more members than the client loads. */
  hasMore: boolean;
  isLoading: boolean;
}

const RANKS = { owner: 0, admin: 1, member: 2 };

export function useMembers(id: string): Members {
  const client = useClient();
  const members = useClientValue((): Members => {
    const group = client.conversation(id);
    const items = [...(group?.members?.values() ?? [])].map(({ user_id: userId, role }) => {
      const profile = client.profileOf(userId);
      return { userId, role, name: profile?.name, avatarUrl: profile?.avatar_url, isMe: userId === client.userId };
    });
    return {
      items,
      count: group?.memberCount ?? items.length,
      hasMore: group?.hasMoreMembers ?? false,
      isLoading:
        Boolean(group?.isGroup && group.exists && group.isMember && !group.follows && !group.members) &&
        client.state === "online",
    };
  });
  useEffect(() => {
    const group = client.conversation(id);
    if (group && members.isLoading) void client.loadMembers(group);
  }, [client, id, members.isLoading]);

  return useMemo(() => {
    const keyed = members.items.map((row) => ({ row, key: RANKS[row.role] + fold(row.name ?? row.userId) }));
    return { ...members, items: keyed.sort((a, b) => (a.key < b.key ? -1 : 1)).map(({ row }) => row) };
  }, [members]);
}
