import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import type pg from "pg";
import { quarantine, sent, type ConsumerOutbox } from "../../../src/index.ts";
import { openShop, type Options, type Shop } from "../shop.ts";

/** Where a dump is made. */
export interface Workplace {
  readonly url: string;
  /** A temporary folder, in which commands run. */
  readonly folder: string;
  /** A module with the release's exports, and the parts of its command `inbox`. */
  readonly program: string;
}

/** The shop, with what it needs to fill a database. */
export interface Filling extends Shop {
  readonly folder: string;
  /** Runs the command `inbox`, and returns its exit code or the signal that ended it. */
  readonly command: (...args: string[]) => Promise<number | string>;
  /** Writes a module for a command into the folder. `parts` is the code of its consumer's options, which may use `formats`. */
  readonly writeConsumer: (file: string, parts: string) => void;
  /** Commits what `work` does with the outbox of a consumer that has this destination. */
  readonly withOutbox: (
    destination: string,
    work: (outbox: ConsumerOutbox, client: pg.PoolClient) => Promise<unknown>,
    options?: Options,
  ) => Promise<void>;
}

/** The steps that store what the cases of a release look for, by what they store. They run in order. */
export type Fill = Readonly<Record<string, (filling: Filling) => Promise<void>>>;

/** Returns a decision of the operator Ann. */
export const ann = (why: string): { readonly by: string; readonly why: string } => ({ by: "ann", why });

/** A handler that fails, and uses up an attempt. */
export const notNow = (): Promise<never> => Promise.reject(new Error("not now"));

/** A handler whose service is down. That uses up no attempt. */
export const refusedConnection = (): Promise<never> =>
  Promise.reject(Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" }));

/** A handler that sends its message to quarantine. */
export const reject = (): ReturnType<typeof quarantine> => quarantine("no such account");

/** With these options, a failed message has no second attempt while the dump is written. */
export const slowRetries = { retry: { delayMs: 200_000 } };

/** Opens the shop in the schema `inbox`. */
export function openFilling(pool: pg.Pool, { url, folder, program }: Workplace): Filling {
  const shop = openShop({ url, pool, schema: "inbox" });
  const library = JSON.stringify(pathToFileURL(program).href);
  // A command and the module that it loads must have the same copy of the package.
  const main = join(folder, "inbox.mjs");
  writeFileSync(
    main,
    `import { processIo, redactFor, runProgram } from ${library};
     process.exitCode = await runProgram(process.argv.slice(2), processIo(redactFor(process.env)));`,
  );
  return {
    ...shop,
    folder,
    writeConsumer: (file, parts) =>
      writeFileSync(
        join(folder, file),
        `import pg from "${import.meta.resolve("pg")}";
         import { defineConsumer, formats } from ${library};
         export default defineConsumer({ pool: (url) => new pg.Pool({ connectionString: url }), ${parts} });`,
      ),
    async command(...args) {
      const env = { ...process.env, DATABASE_URL: url };
      const child = spawn(process.execPath, [main, ...args], {
        cwd: folder,
        env,
        stdio: ["ignore", 2, 2],
      });
      const [code, signal] = (await once(child, "exit")) as [number | null, string];
      return code ?? signal;
    },
    async withOutbox(destination, work, options) {
      const client = await pool.connect();
      try {
        await client.query("begin");
        await work(
          shop.declare("shop", { ...options, destinations: { [destination]: () => sent() } }).outbox,
          client,
        );
        await client.query("commit");
      } finally {
        client.release(true);
      }
    },
  };
}
