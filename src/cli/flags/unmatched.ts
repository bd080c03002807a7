// Types, tenants, keys and ids are data, so a filter may rightly match nothing. But a misspelt one looks the same.
import { hasCode } from "../../errors.ts";
import { functionsByType } from "../../inbox/handlers/by-type.ts";
import { storableKey } from "../../message/check-message.ts";
import { quarantineFields, waitingFields } from "../../operate/admin-fields.ts";
import { refuseUnknown } from "../../operate/known-names.ts";
import { listHistory, type AnyOutcome, type HistoryListOptions } from "../../operate/show-history.ts";
import { listedNames } from "../../store/explain/listed-names.ts";
import { isStoredName, type NameKind } from "../../store/explain/stored-name.ts";
import type { QuarantineFilter } from "../../store/quarantine/quarantine-filter.ts";
import type { WaitingFilter } from "../../store/queue/list-waiting.ts";
import { pick } from "../../util/options/option-rules.ts";
import { isSlip } from "../../util/options/unknown-names.ts";
import type { Opened } from "../command.ts";
import type { Io } from "../io.ts";
import { sayDoubts } from "../output/left.ts";

/** A filter that has matched nothing, and where the command has looked. */
type Unmatched = (
  | { readonly in: "waiting"; readonly filter: WaitingFilter }
  | { readonly in: "quarantine"; readonly filter: QuarantineFilter }
  | { readonly in: "history"; readonly filter: HistoryListOptions<AnyOutcome> }
) & {
  /** Whether the command only lists. "Nothing" is then a full answer for a key or an id. */
  readonly lists?: true;
};

/**
 * Call it if a filter matches nothing. It doubts a name that is known nowhere, unless the command would have matched nothing under any
 * name. Throws `invalid-option` if a change has a type or a tenant that is evidently misspelt.
 */
export async function doubtUnmatched(io: Io, opened: Opened, unmatched: Unmatched): Promise<void> {
  const { store } = opened;
  const { lists, filter } = unmatched;
  const { type, tenant, key, messageId: id } = filter;
  const routes = Object.values(io.declared?.definition.routes ?? {});
  const declared: Partial<Record<NameKind, readonly string[]>> = {
    type: routes.flatMap(({ handler }) => [...functionsByType(handler).keys()]),
    tenant: routes.flatMap((route) => route.tenant ?? []),
  };
  const names = lists ? { type, tenant } : { type, tenant, key: storableKey(key), id };
  const doubts: string[] = [];
  for (const [kind, name] of Object.entries(names) as [NameKind, string?][]) {
    const stated = declared[kind] ?? [];
    if (!name || stated.includes(name)) continue;
    if (await isStoredName([store], { kind, name, inLedger: false })) continue;
    const meant = [...stated, ...(await listedNames(store, kind))].find((one) => isSlip(name, one));
    if (meant === undefined && !(await hasOthers(opened, unmatched))) continue;
    try {
      await refuseUnknown(store, { kind, name, meant }, { schemas: io.manySchemas, readsIds: !lists });
    } catch (error) {
      if (!hasCode(error, "invalid-option") || (meant !== undefined && !lists)) throw error;
      doubts.push((error as Error).message);
    }
  }
  sayDoubts(io, doubts);
}

const anyName = { type: undefined, tenant: undefined, key: undefined, messageId: undefined, limit: 1 };

/** Whether the filter matches something once those names are taken out of it. */
async function hasOthers({ admin, store, redaction }: Opened, unmatched: Unmatched): Promise<boolean> {
  switch (unmatched.in) {
    case "waiting":
      return (await admin.listWaiting({ ...pick(unmatched.filter, waitingFields), ...anyName })).length > 0;
    case "quarantine":
      return (
        (await admin.listQuarantine({ ...pick(unmatched.filter, quarantineFields), ...anyName })).length > 0
      );
    case "history":
      return (await listHistory(store, redaction, { ...unmatched.filter, ...anyName })).rows.length > 0;
  }
}
