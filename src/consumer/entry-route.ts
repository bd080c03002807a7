import type { StandardSchemaV1 } from "@standard-schema/spec";
import { InboxError, invalidOption } from "../errors.ts";
import type { DryRun, DryRunOptions } from "../inbox/calls/dry-run.ts";
import type { Message } from "../message/message.ts";
import { showValue } from "../util/show-value.ts";
import {
  repairedMessage,
  type RepairChecks,
  type RepairInput,
  type RouteRepair,
} from "../operate/repair-message.ts";
import { homeName, isSchemaStores } from "../store/many-schemas/schema-stores.ts";
import { entrySource } from "../store/quarantine/entry-source.ts";
import type { QuarantineEntry } from "../store/quarantine/find-entry.ts";
import type { QuarantineRow } from "../store/quarantine/quarantine-row.ts";
import { listReplays } from "../store/replay/runs.ts";
import type { Store } from "../store/store.ts";
import { forRepair } from "./accepted-body.ts";
import type { OpenConsumer } from "./open-consumer.ts";
import type { OpenRoute } from "./open-route.ts";
import { repairByRoute } from "./route-repair.ts";

type Parts = Pick<OpenConsumer, "definition" | "store" | "routeOf">;

/** Finds the route of each quarantine entry in one schema of a declared consumer. */
export class EntryRoutes {
  readonly #parts: Parts;
  readonly #store: Store;

  constructor(parts: Parts, store: Store) {
    this.#parts = parts;
    this.#store = store;
  }

  /** Whether this is the declared consumer. A schema may also hold the entries of other consumers, and of replays. */
  owns(consumer: string | undefined): boolean {
    return consumer === this.#parts.definition.name;
  }

  /** Returns the route that would handle the entry after a retry. Rejects with `invalid-option` if there is none. */
  async routeOf({ id, consumer }: QuarantineRow): Promise<OpenRoute> {
    if (!this.owns(consumer))
      throw invalidOption(`Entry ${id} is not a message of ${showValue(this.#parts.definition.name)}.`);
    const source = await entrySource(this.#store, id);
    if (source === undefined) throw invalidOption(`The message of entry ${id} is no longer stored.`);
    const route = this.#parts.routeOf(source);
    if (route !== undefined) return route;
    throw invalidOption(
      `Entry ${id} is stored under ${showValue(source, 256)}, and no route has that name. Add it to the formerNames of its route.`,
    );
  }

  /** Returns what a repair must match: the schemas of the entry's route or destination, and the route's format and tenant. */
  readonly checksOf = async (entry: QuarantineEntry): Promise<RepairChecks> => {
    const route = this.owns(entry.consumer) ? await this.routeOf(entry) : await this.#routeInReplay(entry);
    const declared = route?.definition ?? this.#parts.definition.destinations?.[entry.destination ?? ""];
    const schema = (declared as { readonly validate?: StandardSchemaV1 } | undefined)?.validate;
    return {
      payloadSchema:
        schema && entry.destination !== undefined
          ? forRepair(schema, entry.destination, entry.body?.origin)
          : schema,
      // A replay has another handler.
      handler: this.owns(entry.consumer) ? route?.definition.handler : undefined,
      byRoute: (changes) =>
        route === undefined
          ? withoutRoute(entry, changes)
          : this.#inOwnSchema(entry, repairByRoute(route, entry, changes)),
    };
  };

  /** Returns the route by which a replay of this consumer has read an entry, if one has. */
  async #routeInReplay({ id, consumer }: QuarantineRow): Promise<OpenRoute | undefined> {
    if (consumer === undefined) return undefined;
    const [last] = await listReplays(this.#store, { consumer, limit: 1 });
    const source = this.owns(last?.of) ? await entrySource(this.#store, id) : undefined;
    return source === undefined ? undefined : this.#parts.routeOf(source);
  }

  /** Throws `decision-needs` if the repaired message would change another tenant's tables. Only the schema `inbox` hands messages on. */
  #inOwnSchema(entry: QuarantineEntry, repair: RouteRepair): RouteRepair {
    const { store: stores } = this.#parts;
    const { schema } = this.#store;
    if (!isSchemaStores(stores) || schema === homeName) return repair;
    const message = repairedMessage(entry, repair.changes);
    if (stores.storeOf(schema).schemaFor?.(message) === schema) return repair;
    throw new InboxError(
      "decision-needs",
      `Entry ${entry.id} cannot be repaired. The repaired message does not belong in the schema "${schema}". Discard the entry, and send the message again.`,
    );
  }

  /** Runs the handler of the entry's route on a message, and rolls everything back. */
  async dryRun(entry: QuarantineRow, message: Message, options?: DryRunOptions): Promise<DryRun> {
    const route = await this.routeOf(entry);
    // The route's own engine could record a rename that has not been deployed yet.
    return route.engineWith({ formerConsumer: undefined }).dryRun(message, options);
  }
}

/** Throws `decision-needs` unless a message's new payload comes with the parts that its route would have read again. */
function withoutRoute(entry: QuarantineEntry, changes: RepairInput): RouteRepair {
  const part = (["tenant", "key"] as const).find((name) => entry[name] && changes[name] === undefined);
  if (entry.consumer === undefined || changes.payload === undefined || part === undefined) return { changes };
  throw new InboxError(
    "decision-needs",
    `Entry ${entry.id} cannot be repaired. It has no route that could read its ${part} again. Say which ${part} it has now, with --${part}.`,
  );
}
