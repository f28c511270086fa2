import { useCallback, useEffect, useMemo, useState } from "react";
import type { Client, MessageItem } from "tertulia-client";

import { useClient, useClientEvent, useLatest } from "./client.ts";
import { useClientValue } from "./values.ts";

export interface FileState {
  uri: string | null;
  /** The upload's progress from 0 to 1; `null` once the message is sent. */
  progress: number | null;
  isLoading: boolean;
  error: Error | null;
  retry(): void;
}

/** A file of a message, sent or not. With `enabled: false` it downloads nothing. A failed download is retried on the next connection. */
export function useFile(
  message: MessageItem,
  index: number,
  { enabled = true }: { enabled?: boolean } = {},
): FileState {
  const client = useClient();
  const { event } = message;
  const upload = message.uploads?.[index];
  const attachment = message.attachments[index];
  const local = useClientValue(() => upload?.uri ?? (event && attachment && client.files?.peek(event, index)) ?? null);
  const [attempt, setAttempt] = useState(0);
  // Lists recycle their rows, so each result is tagged with its file.
  const key = event && attachment ? `${event.id} ${attachment.key} ${attempt}` : null;
  const [last, setLast] = useState<{ client: Client; key: string; uri?: string; error?: Error } | null>(null);
  const result = last?.key === key && last.client === client ? last : null;
  const isLoading = enabled && key !== null && !local && !result;
  const latest = useLatest(event);

  useEffect(() => {
    if (!isLoading || !key || !latest.current) return;
    const abort = new AbortController();
    const fetched =
      client.files?.uri(latest.current, index, { signal: abort.signal }) ??
      Promise.reject(new TypeError("useFile needs the client's option `files`"));
    fetched.then(
      (uri) => abort.signal.aborted || setLast({ client, key, uri }),
      (error: Error) => abort.signal.aborted || setLast({ client, key, error }),
    );
    return () => abort.abort();
  }, [client, isLoading, key, index, latest]);

  const retry = useCallback(() => setAttempt((it) => it + 1), []);
  const [uri, error, progress] = [
    local ?? result?.uri ?? null,
    (!local && result?.error) || null,
    upload?.progress ?? null,
  ];
  useClientEvent("connection", (state) => state === "online" && error && retry());
  return useMemo(() => ({ uri, progress, isLoading, error, retry }), [uri, progress, isLoading, error, retry]);
}
