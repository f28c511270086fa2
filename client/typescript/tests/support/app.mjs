// A client on a scripted server.

import { directConversationId, memoryStorage } from "../../src/index.js";
import { ANA, ME, message, row } from "./events.mjs";
import { Server, isOnline, profileChanges, until } from "./server.mjs";

export const DIRECT = directConversationId(ME, ANA);
export const directRow = (fields) => row({ conversation_id: DIRECT, kind: "direct", peer_id: ANA, ...fields });
export const directEvent = (seq, fields) => message(seq, { conversation_id: DIRECT, ...fields });

export const ok = (data = {}) => ({ reply: ["ok", data] });
/** An entry of `answers` for `profile:sync`. */
export const profiles = (users) => (query) => ok(profileChanges(users, query));
export const refusal = (code) => ({ error: { code, retryable: false } });

/** `answers` maps a command to what `Server.intercept` returns for its data. */
export async function stage(t, welcome = {}) {
  const server = await new Server().listen();
  t.after(() => server.stop());
  const entries = new Map();
  const answers = {};
  Object.assign(server, { welcome, intercept: (type, data) => answers[type]?.(data) });
  const open = (options) => server.client(t, ME, { storage: memoryStorage(entries), ...options });
  const connect = async (client) => {
    client.start();
    await isOnline(client);
    await client.request("ping");
    return client;
  };
  return {
    ...{ server, answers, open, connect },
    stored: () => JSON.stringify([...entries]),
    /** Every `sync` gets these rows. */
    setRows(...conversations) {
      const rev = ++server.mailbox(ME).rev;
      answers.sync = () => ok({ conversations, rev, has_more: false, unread_total: 0 });
    },
    /** Answers `conversation:keep` for Ana's conversation, with pushes and rows. `change` is another device's. */
    keepsState() {
      const state = { kept: { version: 0 } };
      const rowOf = () => {
        const { seq, id } = server.conversations.get(DIRECT).events.at(-1);
        return directRow({ last_seq: seq, last_event_id: id, kept: state.kept });
      };
      state.change = (change) => {
        state.kept = { ...state.kept, ...change, version: state.kept.version + 1 };
        server.mailbox(ME).rev++;
        server.push(ME, "conversation:kept", { conversation_id: DIRECT, kept: state.kept });
        return ok({ kept: state.kept });
      };
      answers["conversation:keep"] = ({ change }) => state.change(change);
      answers.sync = () => ok({ conversations: [rowOf()], rev: server.mailbox(ME).rev, has_more: false });
      return state;
    },
    /** Sends a push, and resolves once the client has received it. */
    push(client, type, data) {
      server.push(ME, type, data);
      return client.request("ping");
    },
    /** A client that shows these messages of Ana's. */
    async showing(...texts) {
      for (const text of texts) server.write(ANA, ME, text);
      const client = await connect(await open());
      const conversation = client.direct(ANA);
      client.show(conversation);
      await until("the messages", () => conversation.log.events.length === texts.length);
      await client.request("ping");
      return { client, conversation };
    },
  };
}
