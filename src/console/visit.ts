import type { EntryRoutes } from "../consumer/entry-route.ts";
import type { Admin } from "../operate/admin-types.ts";
import type { Redaction } from "../operate/redact.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";
import type { QueueStatus } from "../store/queue/queue-status.ts";
import type { Store } from "../store/store.ts";

/** Who looks at the console, and whether they may decide. */
export interface Operator {
  /** Stored with each decision. */
  readonly name: string;
  /** `read`: sees everything except hidden fields. `decide`: also retries, repairs and discards. */
  readonly may: "read" | "decide";
}

/** What a page is made of. */
export interface Visit {
  readonly store: Store;
  readonly admin: Admin;
  readonly redaction: Redaction;
  /** The routes of the declared consumer, if the console has one. */
  readonly routes?: EntryRoutes | undefined;
  readonly title: string;
  readonly basePath: string;
  /** Where all schemas are listed, if the store has many. */
  readonly schemasPath?: string | undefined;
  readonly me: Operator;
  /** The page's own path and query, below the base path. */
  readonly path: string;
  readonly query: URLSearchParams;
  /** By the database's clock. */
  readonly now: Date;
  readonly queues: readonly QueueStatus[];
}

/** What a link holds. Parts without a value are left out. */
export type Query = Readonly<Record<string, string | undefined>>;

/** An address of the console, below its base path. A list repeats its name. */
export function link(
  { basePath }: Pick<Visit, "basePath">,
  path: string,
  query: Readonly<Record<string, string | readonly string[] | undefined>> = {},
): string {
  const given = Object.entries(query).flatMap(([name, value = []]) =>
    [value].flat().map((one): [string, string] => [name, one]),
  );
  const text = new URLSearchParams(given).toString();
  return `${basePath}/${path}${text === "" ? "" : `?${text}`}`;
}

/** The consumer or the destination that a page's query names. */
export function queueIn(query: URLSearchParams): QueueFilter {
  const consumer = query.get("consumer") ?? undefined;
  return consumer === undefined ? { destination: query.get("destination") ?? undefined } : { consumer };
}

/** Names whom a message or an effect is for: `billing / refunds`, `→ email`. */
export function placeName({
  consumer,
  destination,
  route,
}: QueueFilter & { readonly route?: string | undefined }): string {
  if (consumer === undefined) return `→ ${destination}`;
  return route === undefined ? consumer : `${consumer} / ${route}`;
}

/** How many messages or effects of a queue wait, without those that need a decision. */
export const waitingIn = ({ ready, scheduled, behind }: QueueStatus): number => ready + scheduled + behind;

/** Returns the routes that can try an entry. The console has only those of its declared consumer. */
export const routesFor = ({ routes }: Visit, { consumer = "" }: QuarantineRow): EntryRoutes | undefined =>
  routes?.owns(consumer) === true ? routes : undefined;
