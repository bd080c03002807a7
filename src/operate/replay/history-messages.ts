import { InboxError } from "../../errors.ts";
import { appliedElsewhereHeader } from "../../message/applied-elsewhere.ts";
import { withStoredProducer, type ProducerAliases } from "../../message/producer-aliases.ts";
import { addNotes, notesOf, receiveMessage, withOrigin } from "../../message/create-message.ts";
import type { Format } from "../../message/formats/format.ts";
import { withFormerIdentity } from "../../message/former-identity.ts";
import { areOtherScopes, scopeIn, secondIdHeader } from "../../message/id-scope.ts";
import { identityDigest } from "../../message/identity.ts";
import { isRejected, type Message } from "../../message/message.ts";
import { restoredOrigin } from "../../message/origin.ts";
import { showValue } from "../../util/show-value.ts";
import type { StoreCore } from "../../store/connection.ts";
import {
  historyOfMessages,
  historySources,
  scanHistory,
  type HistoryFilter,
  type ScanOptions,
} from "../../store/history/find-history.ts";
import type { HistoryEntry, HistoryRow } from "../../store/history/history-row.ts";
import { findRecords, type LedgerRecord } from "../../store/replay/find-records.ts";
import type { Store } from "../../store/store.ts";
import { inGroups } from "../../util/in-groups.ts";
import { placesOf } from "./originals.ts";

/** Where the history of a route is, for one schema. */
export interface RouteHistory {
  readonly store: Store;
  /** The schema `inbox`, if the store's is one of many. It has what was ignored while that schema was away or missing. */
  readonly home: StoreCore | undefined;
  /** The consumer's name, and its former names. */
  readonly names: readonly string[];
  /** The names of the route. */
  readonly sources: readonly string[];
  readonly keepsIds: boolean;
  /** The format of the route's built-in sender, if it has one. */
  readonly sender: Format | undefined;
  /** Those of the route's format. Rows from before an alias have the other name. */
  readonly aliases?: ProducerAliases | undefined;
}

/** A row, as the message that its handler got. */
export interface KeptMessage {
  readonly row: HistoryRow;
  /** `undefined`: it was erased. */
  readonly message: Message | undefined;
  /** The other rows of the same event in which a route has applied it, or which are erased. */
  readonly settled: readonly HistoryEntry[];
}

/** Reads the rows of a route under all its names, oldest first. */
export async function* historyEntries(
  history: RouteHistory,
  filter: HistoryFilter,
  options: ScanOptions,
): AsyncGenerator<HistoryEntry> {
  const heads: { entry: HistoryEntry; rest: AsyncIterator<HistoryEntry> }[] = [];
  async function advance(rest: AsyncIterator<HistoryEntry>): Promise<void> {
    const next = await rest.next();
    if (next.done !== true) heads.push({ entry: next.value, rest });
  }
  async function* read(store: StoreCore, consumer: string, route: string): AsyncGenerator<HistoryEntry> {
    const steps = scanHistory(store, { ...filter, consumer, route }, { ...options, order: "oldest-first" });
    for await (const { entries } of steps) yield* entries.filter(({ row }) => row.source === route);
  }
  for (const { store, names } of placesOf(history.store, history.names, history.home))
    for (const { consumer, source } of await historySources(store))
      if (names.includes(consumer) && history.sources.includes(source))
        await advance(read(store, consumer, source));
  while (heads.length > 0) {
    const { entry, rest } = heads.sort((a, b) => (a.entry.row.cursor < b.entry.row.cursor ? 1 : -1)).pop()!;
    yield entry;
    await advance(rest);
  }
}

/** Reads the messages of a route in groups, oldest first, and so in the order of each key. Rejects if one cannot be decrypted. */
export async function* historyMessages(
  history: RouteHistory,
  filter: HistoryFilter,
  after?: string,
): AsyncGenerator<readonly KeptMessage[]> {
  const { store, names, home } = history;
  for await (const entries of inGroups(historyEntries(history, filter, { after, bodies: true }), 32)) {
    const records = await findRecords(
      store,
      entries.map(({ row }) => row.digest),
    );
    const digests = entries.flatMap(({ row }) =>
      names.map((name) => identityDigest(name, { ...row, id: row.messageId })),
    );
    const all = await historyOfMessages(store, digests);
    const group = await Array.fromAsync(entries, (entry, at) => {
      const namesakes = all.filter(({ row }) => hasSameId(row, entry.row) && row.cursor !== entry.row.cursor);
      return restore(history, entry, { namesakes, record: records[at] });
    });
    // What `home` has ignored under the consumer's own name may be of any tenant.
    yield group.filter(
      ({ row, message }) =>
        !home || !message || row.outcome === "applied" || store.schemaFor?.(message) === store.schema,
    );
  }
}

const hasSameId = (a: HistoryRow, b: HistoryRow): boolean =>
  a.messageId === b.messageId && a.producer === b.producer && a.tenant === b.tenant;

/** Opens a row. Resolves with `undefined` if it has been erased. */
export async function openMessage(
  entry: HistoryEntry,
  id: string = entry.row.messageId,
): Promise<Message | undefined> {
  const { tenant, producer, key, type, time, messageId } = entry.row;
  const body = await entry.open();
  if (body === "gone") return undefined;
  const what = `The message ${showValue(messageId)} in the history`;
  if (body === "key-missing")
    throw new InboxError(
      "payload-key-missing",
      `${what} is encrypted. Give the consumer its key in payloadKeys.`,
    );
  if (body === "damaged") throw new InboxError("payload-damaged", `${what} cannot be decrypted.`);
  const { [secondIdHeader]: secondId, [appliedElsewhereHeader]: appliedElsewhere, ...headers } = body.headers;
  const parts = { tenant, producer, id, key, type, headers, payload: body.payload };
  const message = withOrigin(
    receiveMessage({ ...parts, time: time === undefined ? undefined : new Date(time) }),
    restoredOrigin(body),
  );
  if (isRejected(message))
    throw new InboxError("payload-damaged", `${what} cannot be read: ${message.rejected.text}`);
  if (appliedElsewhere !== undefined) addNotes(message, { wasAppliedElsewhere: true });
  // Only a message with a scope has a second id. Any other has got this header from its producer.
  if (
    secondId !== undefined &&
    entry.row.outcome === "ignored" &&
    scopeIn(entry.fingerprint.mode) !== undefined
  )
    addNotes(withFormerIdentity(message, { id: secondId }), { secondId });
  return message;
}

async function restore(
  { names, sender, aliases }: RouteHistory,
  entry: HistoryEntry,
  {
    namesakes,
    record,
  }: { readonly namesakes: readonly HistoryEntry[]; readonly record: LedgerRecord | undefined },
): Promise<KeptMessage> {
  const { row, fingerprint } = entry;
  const shapes = namesakes.filter((one) => !areOtherScopes(one.fingerprint.mode, fingerprint.mode));
  const settled = shapes.filter((one) => isApplied(one) || one.row.erased);
  let message = await openMessage(entry);
  // Another event was applied under its id.
  const secondId = message && notesOf(message)?.secondId;
  if (secondId !== undefined && namesakes.some((one) => isApplied(one) && !shapes.includes(one)))
    message = await openMessage(entry, secondId);
  if (message === undefined) return { row, message, settled };
  // The ledger has the fingerprint of the first copy, which the sender's repeat will match even after a repair.
  const ofLedger =
    isApplied(entry) && record?.applied === true && settled.length === 0 ? record.payloads : [];
  const ignored = shapes.filter((one) => !isApplied(one)).map((one) => one.fingerprint);
  const fingerprints = [ofLedger[0] ?? fingerprint, ...ignored, ...ofLedger.slice(1), fingerprint] as const;
  const appliedBy = isApplied(entry) ? row.handlerVersion : undefined;
  addNotes(message, {
    history: { consumer: names[0]!, appliedBy, fingerprints },
    copyName: copyNameOf(message, sender),
  });
  return { row, message: withStoredProducer(message, aliases) as Message, settled };
}

const isApplied = ({ row }: HistoryEntry): boolean => row.outcome === "applied";

/** A sender whose copies may have different ids finds their common name in the payload again. */
function copyNameOf({ bytes: body, headers }: Message, sender: Format | undefined): string | undefined {
  const [item] = sender?.read({ body, headers }) ?? [];
  return item?.kind === "message" && !isRejected(item.received)
    ? notesOf(item.received)?.copyName
    : undefined;
}
