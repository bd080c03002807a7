// The tenant is part of every id. Without it, a replay finds none of the original's records and decisions.
import { InboxError } from "../../errors.ts";
import type { Message } from "../../message/message.ts";
import { hasPayload } from "../../message/same-payload.ts";
import { showValue } from "../../util/show-value.ts";
import type { StoreCore } from "../../store/connection.ts";
import { lineageOf } from "../../store/replay/find-decisions.ts";
import { findProducersWithTenants, findTenantIds } from "../../store/replay/find-tenant-ids.ts";
import { unknownTo } from "./originals.ts";

/** Looks at the messages of a source. */
export interface TenantWatch {
  readonly see: (messages: readonly Message[]) => Promise<void>;
  /** Rejects with `replay-refused` if the messages so far lack the tenant that the original's have. */
  readonly judge: () => Promise<void>;
}

/** How many messages are looked up under other tenants, in one scan. The last ones are kept, because their ids are deleted last. */
const mostSuspects = 1_000;

/** Returns a watch, or `undefined` if the original knows no message with a tenant. */
export async function watchTenants(
  store: StoreCore,
  of: string | undefined,
): Promise<TenantWatch | undefined> {
  if (of === undefined) return undefined;
  const [names = []] = await lineageOf(store, of, undefined);
  const isMixed = await findProducersWithTenants(store, names);
  if (isMixed.size === 0) return undefined;
  /** By producer, the messages that the original does not know without a tenant. */
  const suspects = new Map<string, readonly Message[]>();

  async function see(messages: readonly Message[]): Promise<void> {
    // The source does read this producer's tenants.
    for (const { tenant, producer } of messages) if (tenant !== "") isMixed.delete(producer);
    const bare = messages.filter(({ producer }) => isMixed.has(producer));
    for (const [producer, some] of Map.groupBy(await unknownTo(store, names, bare), (one) => one.producer))
      suspects.set(producer, [...(suspects.get(producer) ?? []), ...some].slice(-mostSuspects));
  }

  async function withTenantElsewhere(messages: readonly Message[]): Promise<Message | undefined> {
    const ids = messages.map(({ id }) => id);
    const known = Map.groupBy(await findTenantIds(store, names, ids), ({ id }) => id);
    return messages.find((message) =>
      known.get(message.id)?.some((one) => one.producer === message.producer && hasPayload(message, one)),
    );
  }

  async function judge(): Promise<void> {
    for (const [producer, messages] of suspects) {
      if (!isMixed.has(producer)) continue;
      const lacking = isMixed.get(producer) ? await withTenantElsewhere(messages) : messages[0];
      if (lacking === undefined) continue;
      throw new InboxError(
        "replay-refused",
        `Messages such as ${showValue(lacking.id)} have no tenant, but ${showValue(of)} has taken messages of ${showValue(producer)} with a ` +
          "tenant. The replay would miss what was applied, discarded and repaired. Read the tenant as the original does: with tenantFrom or " +
          "tenant in code, or with --tenant. If these messages never had a tenant, add " +
          "--allow-missing-tenant, or allowMissingTenant in code.",
      );
    }
  }

  return { see, judge };
}
