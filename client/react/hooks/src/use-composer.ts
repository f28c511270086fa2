import { useEffect, useMemo } from "react";
import type { Client } from "tertulia-client";

import { useClient } from "./client.ts";
import type { ComposerActions, ComposerState } from "./composer-types.ts";
import { ComposerModel } from "./composer.ts";
import { useView } from "./values.ts";

export type Composer = ComposerState & ComposerActions;

/** Above this limit, the least recently used unmounted composer is dropped. Its stored draft stays. */
const COMPOSERS_MAX = 100;

const registries = new WeakMap<Client, Map<string, ComposerModel>>();

function modelOf(client: Client, id: string, thread?: string): ComposerModel {
  const models = registries.get(client) ?? new Map<string, ComposerModel>();
  if (!registries.has(client)) {
    registries.set(client, models);
    client.on("deleted", (conversation) => models.forEach((model) => model.clear(conversation.id)));
  }
  const key = `${id} ${thread ?? ""}`;
  const model = models.get(key) ?? new ComposerModel(client, id, thread);
  models.delete(key);
  for (const [other, { isWatched }] of models) if (models.size >= COMPOSERS_MAX && !isWatched) models.delete(other);
  models.set(key, model);
  return model;
}

function useModel(id: string, thread?: string) {
  const client = useClient();
  return useMemo(() => modelOf(client, id, thread), [client, id, thread]);
}

/** The draft, reply, edit, mentions and files of a conversation or thread. It also sends typing indicators. */
export function useComposer(id: string, { thread }: { thread?: string } = {}): Composer {
  const { view, actions } = useModel(id, thread);
  const state = useView(view);
  return useMemo(() => ({ ...state, ...actions }), [state, actions]);
}

/** The functions of the same composer, for a component that must not render on a key press. */
export function useComposerActions(id: string, { thread }: { thread?: string } = {}): ComposerActions {
  const { view, actions } = useModel(id, thread);
  useEffect(() => view.subscribe(() => {}), [view]);
  return actions;
}
