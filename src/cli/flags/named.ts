import type { Command } from "commander";
import type { ConsumerDefinition } from "../../consumer/definition.ts";
import { toFormat } from "../../message/formats/formats.ts";
import { refuseUnknown } from "../../operate/known-names.ts";
import type { DeclaredKind } from "../../store/explain/listed-names.ts";
import type { Store } from "../../store/store.ts";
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
  if (manySchemas) searched.add(manySchemas);
}

type Values = Record<string, string | readonly (string | { readonly destination: string })[] | undefined>;

function valuesOf(command: Command): Values {
  const values = { ...command.opts<Values>() };
  for (const [at, one] of command.registeredArguments.entries())
    values[one.name()] = command.processedArgs[at] as string;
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
