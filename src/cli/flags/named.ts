import type { Command } from "commander";
import type { ConsumerDefinition } from "../../consumer/definition.ts";
import { functionsByType } from "../../inbox/handlers/by-type.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { refuseUnknown } from "../../operate/known-names.ts";
import { unknownType } from "../../operate/show-history.ts";
import type { DeclaredKind } from "../../store/explain/listed-names.ts";
import { schemasBeside } from "../../store/many-schemas/home.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { Store } from "../../store/store.ts";
import { UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";

/** The options and arguments that name something which must exist. Ids, keys, types and tenants are data, and may match nothing. */
const fields: Readonly<Record<DeclaredKind, readonly string[]>> = {
  consumer: ["consumer", "of", "successor", "stored"],
  destination: ["destination", "effect"],
  route: ["route"],
  producer: ["producer"],
  version: ["appliedBy"],
  code: ["code"],
  group: ["group"],
};

/** The lists of schemas that have been searched. A command that runs once for each schema gets the same list every time. */
const searched = new WeakSet<readonly string[]>();

/** Throws `invalid-option` if the command line has a name that neither the module nor the database knows. */
export async function refuseUnknownNames(
  { running, declared, manySchemas }: Io,
  store: Store,
): Promise<void> {
  if (running === undefined || (manySchemas && searched.has(manySchemas))) return;
  const values = valuesOf(running);
  const where = { schemas: manySchemas, readsIds: ["reconcile", "set", "run"].includes(running.name()) };
  const stated = declared && namesIn(declared.definition);
  for (const [kind, names] of Object.entries(fields) as [DeclaredKind, readonly string[]][])
    for (const value of names.flatMap((field) => values[field] ?? [])) {
      const name = typeof value === "string" ? value : value.destination;
      if (!stated?.[kind]?.includes(name)) await refuseUnknown(store, { kind, name }, where);
    }
  const { type, history } = running.opts<{ type?: string; history?: true }>();
  const routes = Object.values(declared?.definition.routes ?? {});
  if (type !== undefined && (history || running.name() === "apply"))
    if (!routes.some(({ handler }) => functionsByType(handler).has(type)))
      await refuseUnknownType(store, type, manySchemas);
  if (manySchemas) searched.add(manySchemas);
}

/** Throws a usage error unless the history of some schema has the type. A locked schema must not hold up the others. */
async function refuseUnknownType(store: Store, type: string, schemas: readonly string[] = []): Promise<void> {
  const unknown = await unknownType(store, { type });
  if (unknown === undefined) return;
  for (const schema of new Set([...schemas, ...(await schemasBeside(store))]))
    if (!(await unknownType(inTime({ ...store, schema }), { type }).catch(() => unknown))) return;
  throw new UsageError(unknown.join(" "));
}

type Values = Record<string, string | readonly (string | { readonly destination: string })[] | undefined>;

function valuesOf(command: Command): Values {
  const values = { ...command.opts<Values>() };
  for (const [at, one] of command.registeredArguments.entries())
    values[one.name()] = command.processedArgs[at] as string;
  // The row of a schedule may be all that is left of its route and its consumer, so the command looks there.
  if (command.parent?.name() === "schedule") return {};
  // A repair gives a message a new producer. With an id, the producer is part of it, and the command fails if it finds nothing.
  const isOfId = values["id"] !== undefined && ["explain", "cancel", "erase"].includes(command.name());
  return isOfId || ["repair", "try"].includes(command.name()) ? { ...values, producer: undefined } : values;
}

function namesIn(definition: ConsumerDefinition): Partial<Record<DeclaredKind, readonly unknown[]>> {
  const { name, formerConsumer, destinations = {}, outbox, routes, handlerVersion = "1" } = definition;
  const all = Object.values(routes);
  const producers = all.map(
    ({ format }) => format && format !== "idempotency-key" && toFormat(format).producer,
  );
  return {
    consumer: [name, formerConsumer],
    destination: Object.keys(destinations),
    route: Object.keys(routes),
    producer: [name, formerConsumer, outbox?.producer, ...producers],
    version: [handlerVersion, ...all.map((route) => route.handlerVersion)],
  };
}
