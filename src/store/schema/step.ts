import { nameSchema } from "../in-schema.ts";

/** One step of the schema. Never edited once released: a change is a new step. */
export interface Step {
  readonly name: string;
  /**
   * The oldest release that can work with the schema after this step. Processes of older releases refuse to start. So name
   * an old one where you can: then a rolling deployment and a rollback need no care.
   */
  readonly oldestRelease: string;
  /** Tables of earlier steps that it alters. They are locked first, without holding up running processes for long. */
  readonly alters: readonly string[];
  /** The statements, with the quoted schema name filled in. */
  readonly sql: (schema: string) => string;
}

/** Makes a step beside which every release can run. Its statements name tables as in the default schema: `inbox.waiting`. */
export const step = (name: string, alters: readonly string[], sql: string | (() => string)): Step => ({
  name,
  oldestRelease: "0.1.0",
  alters,
  sql: (schema) => nameSchema(typeof sql === "string" ? sql : sql(), schema),
});
