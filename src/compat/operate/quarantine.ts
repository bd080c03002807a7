import { hasCode, InboxError } from "../../errors.ts";
import { identityDigest } from "../../message/identity.ts";
import type { Identity } from "../../message/message.ts";
import { createAdmin } from "../../operate/admin.ts";
import type {
  Admin,
  AdminOptions,
  ManyDecider,
  OpenFilter,
  PurgeOptions,
} from "../../operate/admin-types.ts";
import type { Decider } from "../../store/quarantine/decision.ts";
import type { QuarantineGroup } from "../../store/quarantine/list-quarantine.ts";
import type { DecisionKind, QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { Chunks } from "./chunk-lines.ts";
import {
  oldEntry,
  oldRow,
  oldShownEntry,
  type OldEntry,
  type OldRow,
  type OldShownEntry,
} from "./entries.ts";
import { exportEntries, type ExportedBodies } from "./export-entries.ts";
import { importEntries, type ImportOptions, type ImportSummary } from "./import-entries.ts";
import { Side, type BulkDecision, type Decisions, type ListOptions } from "./side.ts";

/** @deprecated Use `AdminOptions`. */
export type QuarantineOptions = AdminOptions;

type OldPurgeOptions = PurgeOptions & { readonly signal?: AbortSignal | undefined };
/** @deprecated A group with the fields of the first release. */
export type OldGroup = QuarantineGroup & { readonly consumer: string };

/** @deprecated Use `Admin`. */
export interface Quarantine extends Decisions, Pick<Admin, "repair" | "previewRepair"> {
  list(options?: ListOptions): Promise<readonly OldRow[]>;
  groups(filter?: QuarantineFilter, limit?: number): Promise<readonly OldGroup[]>;
  count(filter?: QuarantineFilter): Promise<number>;
  show(id: string): Promise<OldShownEntry | undefined>;
  entry(id: string): Promise<OldEntry | undefined>;
  history(message: Identity & { readonly consumer: string }): Promise<readonly OldRow[]>;
  retry(id: string, decider: Decider): Promise<string>;
  apply(id: string, decider: Decider): Promise<string>;
  discard(id: string, decider: Decider): Promise<string>;
  retryMany(filter: OpenFilter, decider: ManyDecider): Promise<BulkDecision>;
  applyMany(filter: Omit<OpenFilter, "code">, decider: ManyDecider): Promise<BulkDecision>;
  discardMany(filter: OpenFilter, decider: ManyDecider): Promise<BulkDecision>;
  countPurgeable(options: OldPurgeOptions): Promise<number>;
  purge(options: OldPurgeOptions, decider: Decider): Promise<number>;
  export(filter?: QuarantineFilter, bodies?: ExportedBodies): AsyncIterable<string>;
  import(chunks: Chunks, options?: ImportOptions): Promise<ImportSummary>;
}

/** @deprecated Use `createAdmin`, which also sees effects. */
export function createQuarantine(options: QuarantineOptions): Quarantine {
  const { store } = options;
  const admin = createAdmin(options);
  const side = new Side(store, "messages");
  const decide =
    (kind: DecisionKind): Quarantine["retry"] =>
    async (id, decider) =>
      admin.decide(kind, await side.own(id), decider).catch(withOldCode);

  async function sum(
    { consumer, decidedBeforeMs }: PurgeOptions,
    count: (one: PurgeOptions) => Promise<number>,
  ): Promise<number> {
    let total = 0;
    for (const one of consumer === undefined ? await side.queues() : [consumer])
      total += await count({ consumer: one, decidedBeforeMs });
    return total;
  }

  return {
    ...side.decisions,
    list: async (filter = {}) => (await side.list(filter)).map(oldRow),
    groups: (filter = {}, limit) => side.groups(filter, limit) as Promise<readonly OldGroup[]>,
    count: (filter = {}) => side.count(filter),
    async show(id) {
      const entry = await admin.show(id);
      return entry?.consumer === undefined ? undefined : oldShownEntry(store, entry);
    },
    async entry(id) {
      const entry = await admin.entry(id);
      return entry?.consumer === undefined ? undefined : oldEntry(store, entry);
    },
    history: async (message) => (await side.history(identityDigest(message.consumer, message))).map(oldRow),
    retry: decide("retry"),
    apply: decide("apply"),
    discard: decide("discard"),
    repair: async (id, changes, decider) =>
      admin.repair(await side.own(id), changes, decider).catch(withOldCode),
    previewRepair: async (id, changes) => admin.previewRepair(await side.own(id), changes),
    retryMany: (filter, decider) => side.decideMany("retry", filter, decider),
    applyMany: (filter, decider) => side.decideMany("apply", { ...filter, code: "late" }, decider),
    discardMany: (filter, decider) => side.decideMany("discard", filter, decider),
    countPurgeable: (given) => sum(given, (one) => admin.countPurgeable(one)),
    purge: (given, decider) => sum(given, (one) => admin.purge(one, decider, given.signal)),
    export: (filter = {}, bodies = "stored") => exportEntries(options, filter, bodies),
    import: (chunks, given = {}) => importEntries(store, chunks, given),
  };
}

function withOldCode(cause: Error): never {
  throw hasCode(cause, "already-waiting")
    ? new InboxError("already-pending", cause.message, { cause })
    : cause;
}
