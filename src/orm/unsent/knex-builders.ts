// A builder of Knex changes in place, and becomes a write only by a later call. A stand-in would have to wrap every read too.
import { privateSlot } from "../../util/private-slot.ts";
import { compilesToWrite, replaceInClass } from "./class-methods.ts";
import { noteQuery, noteUse, type BuiltQuery } from "./unused-queries.ts";

interface Client {
  queryBuilder?(): object;
  raw?(text: string): object;
}

const queries = privateSlot<BuiltQuery>();

function note(builder: object): void {
  noteUse(queries.get(builder));
  const query = noteQuery(() => compilesToWrite(() => (builder as { toSQL(): { sql: string } }).toSQL().sql));
  if (query !== undefined) queries.set(builder, query);
}

const writes = [
  "insert",
  "update",
  "delete",
  "del",
  "increment",
  "decrement",
  "truncate",
  "with",
  "withRecursive",
];

export function followKnex({ client }: { readonly client: Client }): void {
  const builder = client.queryBuilder?.();
  const raw = client.raw?.("");
  for (const [sample, names] of [
    [builder, writes],
    [raw, ["set"]],
  ] as const) {
    replaceInClass(sample, names, (call, args, self) => {
      const result = call(args);
      note(self);
      return result;
    });
    replaceInClass(sample, ["then", "toSQL"], (call, args, self) => (noteUse(queries.get(self)), call(args)));
  }
  // A subquery is compiled without its `toSQL`.
  replaceInClass(
    client,
    ["queryCompiler"],
    (call, args) => (noteUse(queries.get(Object(args[0]) as object)), call(args)),
  );
  replaceInClass(builder, ["clone"], (call, args, self) => {
    const copy = call(args) as object;
    noteUse(queries.get(self));
    if (queries.get(self) !== undefined) note(copy);
    return copy;
  });
}
