import { hasCode, invalidOption } from "../errors.ts";
import { errorCatalogue } from "../util/error-catalogue.ts";
import type { StoreCore } from "../store/connection.ts";
import { listedNames } from "../store/explain/listed-names.ts";
import { isStoredName, type NameKind } from "../store/explain/stored-name.ts";
import { schemasBeside } from "../store/many-schemas/home.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import { showList, showValue } from "../util/show-value.ts";

/**
 * Throws `invalid-option` for a name that has left no trace, because a typing error would match nothing and look like success. It also
 * looks in `schemas`, and in the other schemas of a consumer with many: a quiet tenant has not heard of every name. A scan of a large
 * table gives up after two seconds, unless the caller `readsIds` anyway.
 */
export async function refuseUnknown(
  store: StoreCore,
  { kind, name, meant }: Readonly<{ kind: NameKind; name: string; meant?: string | undefined }>,
  { schemas = [], readsIds }: Readonly<{ schemas?: readonly string[] | undefined; readsIds?: boolean }> = {},
): Promise<void> {
  if (kind === "code" && Object.hasOwn(errorCatalogue, name)) return;
  const listed = new Set<string>();
  for (const schema of new Set([store.schema, ...schemas, ...(await schemasBeside(store))]))
    try {
      const own = { ...store, schema };
      const isOnly = schema === store.schema && schemas.length === 0;
      for (const one of await listedNames(isOnly ? own : inTime(own), kind)) listed.add(one);
      if (listed.has(name)) return;
      if (await isStoredName([readsIds ? own : inTime(own)], { kind, name, inLedger: true })) return;
    } catch (error) {
      // One of many schemas may be locked or damaged, which must not hold up the others.
      if (schema === store.schema && schemas.length === 0 && !hasCode(error, "57014")) throw error;
    }
  const others = [...listed].sort().map((one) => showValue(one));
  const known = others.length === 0 ? "" : ` There are: ${showList(others, 20)}.`;
  const isDeclared = ["consumer", "destination", "route", "producer", "version"].includes(kind);
  const advice = isDeclared ? " If it is new, give the --module that declares it." : "";
  const more = meant === undefined ? known + advice : ` Did you mean ${showValue(meant)}?`;
  throw invalidOption(`No ${kind} ${showValue(name)} is known here.${more}`);
}
