import { choosingFields, meantValue, refuseRepeated } from "../operate/typed-input.ts";
import { typedFields } from "./selection.ts";
import type { Visit } from "./visit.ts";

/** The pages whose filters people type. The addresses of the others come from links, which are exact. */
const withFilters = ["entries", "history", "waiting", "cancel-matching", "give-up", "resend"];

/** Gives each field of a filter its `meantValue`. Throws `invalid-option` if the address has several values for a field that takes one. */
export async function readTypedQuery({ store, path, query }: Visit): Promise<void> {
  const isList = (field: string): boolean => field === "id" && ["entries", "problems"].includes(path);
  for (const field of [...Object.keys(choosingFields), "outcome", "state", "since", "until", "q"])
    if (!isList(field)) refuseRepeated(`The field ${field}`, query.getAll(field));
  for (const field of withFilters.includes(path) ? [...Object.keys(typedFields), "since", "until"] : []) {
    const value = query.get(field);
    if (value !== null) query.set(field, await meantValue([store], { field, value, inLedger: false }));
  }
}
