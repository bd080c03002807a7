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
  /** The statements, with the quoted schema name filled in. Only a migration loads them. */
  readonly sql: (schema: string) => string | Promise<string>;
}

/** A release of this package, and the steps it knows. The version of a schema is the number of its steps. */
export interface Release {
  readonly version: string;
  readonly steps: readonly Step[];
}

/** The same as in package.json, which a bundled application does not have. */
export const thisRelease: Release = {
  version: "0.2.0",
  steps: [
    {
      name: "baseline",
      oldestRelease: "0.1.0",
      alters: [],
      sql: async (schema) => (await import("./baseline.ts")).baseline(schema),
    },
    {
      name: "managed-servers",
      oldestRelease: "0.1.0",
      alters: ["attempt"],
      sql: async (schema) => nameSchema((await import("./steps/managed-servers.ts")).managedServers, schema),
    },
    {
      name: "restores",
      oldestRelease: "0.1.0",
      alters: ["log", "source"],
      sql: async (schema) => nameSchema((await import("./steps/restores.ts")).restores, schema),
    },
    {
      name: "delivery-count",
      oldestRelease: "0.1.0",
      alters: [],
      sql: async (schema) => nameSchema((await import("./steps/delivery-count.ts")).deliveryCount, schema),
    },
  ],
};

/** Whether a release is older than another one: "0.9.0" is older than "0.10.0". What follows a dash does not count. */
export function isOlder(release: string, other: string): boolean {
  const [own, others] = [numbersOf(release), numbersOf(other)];
  const at = own.findIndex((number, i) => number !== others[i]);
  return at >= 0 && own[at]! < (others[at] ?? 0);
}

const numbersOf = (release: string): readonly number[] =>
  (release.split("-")[0] ?? "").split(".").map(Number);
