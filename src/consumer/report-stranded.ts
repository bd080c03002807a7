import { strandedProblem } from "../doctor/stranded-problem.ts";
import { ignore } from "../errors.ts";
import { listStranded, type Stranded } from "../store/doctor/stranded-effects.ts";
import { inTime } from "../store/many-schemas/in-time.ts";
import { homeStore, isSchemaStores, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { isOutage } from "../store/outage.ts";
import { recordDestinations } from "../store/workers/recorded-destinations.ts";
import { showList } from "../util/show-value.ts";
import type { OpenConsumer } from "./open-consumer.ts";

/**
 * Records a consumer's destinations, and logs an error if its effects wait for another one. Never rejects: a refusal would stop the
 * rollback of a release that has added a destination.
 */
export async function reportStranded(opened: Pick<OpenConsumer, "store" | "log">): Promise<void> {
  const { store, log } = opened;
  const home = homeStore(store);
  const declared = home.histories!.declared!;

  function report(found: ReadonlyMap<string, readonly Stranded[]>): void {
    const isOwn = ({ consumer }: Stranded): boolean => consumer === declared.consumer;
    const stranded = strandedProblem([...found.values()].flat().filter(isOwn));
    if (stranded === undefined) return;
    const schemas = [...found].flatMap(([schema, all]) => (all.some(isOwn) ? schema : []));
    const where = isSchemaStores(store) ? ` Schemas: ${showList(schemas)}.` : "";
    log.error(`${stranded.problem}${where} ${stranded.why} ${stranded.fix}`);
  }

  try {
    await recordDestinations(home, declared);
    report(new Map([[home.schema, await listStranded(home, home)]]));
  } catch (error) {
    if (!isOutage(error)) log.failed("stranded", "Could not look for effects without a destination", error);
  }
  // The start does not wait for a thousand schemas, or for one that is locked.
  if (isSchemaStores(store)) strandedInTenants(store).then(report).catch(ignore);
}

/** Looks in one schema at a time, and does not wait for a locked one. Workers and relays report a schema that does not answer. */
async function strandedInTenants(stores: SchemaStores): Promise<ReadonlyMap<string, readonly Stranded[]>> {
  const found = new Map<string, readonly Stranded[]>();
  for (const schema of await stores.list())
    found.set(schema, await listStranded(inTime(stores.storeOf(schema)), stores.home).catch(() => []));
  return found;
}
