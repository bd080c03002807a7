import { ignore, InboxError } from "../../errors.ts";
import type { Driver } from "../drivers/driver.ts";
import { hold, noteWaits, type Held } from "../drivers/held-connections.ts";
import type { Silence } from "./find-silence.ts";
import { Roster } from "../../util/roster.ts";

/** `findSilence` for one database. */
export type FindSilence = (schema: string, before?: Silence) => Promise<Silence | undefined>;

interface HeldForSchema extends Held<{ probeAt: number }> {
  readonly schema: string;
}

const lookEveryMs = 1_000;
/** A statement that is only slow causes a probe once in so many looks. */
const looksForProbe = 5;

/** The error of everything that is asked of a silent schema. */
export const doesNotAnswer = (schema: string): InboxError =>
  new InboxError("store-unavailable", `Schema "${schema}" does not answer.`);

/**
 * Keeps schemas that hang from filling the pool. Every statement for a schema passes through here.
 *
 * Time alone cannot tell a hang from a long statement or a busy server. So a statement that waits from one look to the next only causes a probe.
 * If neither gets an answer, the schema is silent, and on Citus so are all schemas of a worker that hangs. Their waiting connections are
 * closed, and they get no others until a probe is answered. At most two probes run at a time: one for a suspect, and one for a known silence.
 */
export class SilentSchemas {
  readonly #find: FindSilence;
  readonly #held = new Roster<HeldForSchema>();
  /** By the schema that is probed. The one that was probed longest ago comes first. */
  readonly #silences = new Map<string, Silence>();
  #timer: NodeJS.Timeout | undefined;
  #looks = 0;
  #suspecting: Promise<void> | undefined;
  #rechecking: Promise<void> | undefined;

  constructor(find: FindSilence) {
    this.#find = find;
  }

  /** The schemas that are silent now. */
  schemas(): readonly string[] {
    return [...this.#silences.values()].flatMap(({ schemas }) => [...schemas]);
  }

  has(schema: string): boolean {
    for (const { schemas } of this.#silences.values()) if (schemas.has(schema)) return true;
    return false;
  }

  /** The same driver for the statements of one schema. It rejects with `store-unavailable` while the schema is silent. */
  guard(driver: Driver, schema: string): Driver {
    const connect: Driver["connect"] = async (timeoutMs) => {
      if (this.has(schema)) throw doesNotAnswer(schema);
      const connection = await driver.connect(timeoutMs);
      if (this.has(schema)) {
        connection.release();
        throw doesNotAnswer(schema);
      }
      this.#lookLater();
      return hold(this.#held, { schema, connection, last: undefined, hasHandler: false, wait: undefined });
    };
    return { ...driver, connect };
  }

  #lookLater(): void {
    this.#timer ??= setTimeout(() => this.#look(), lookEveryMs).unref();
  }

  #look(): void {
    this.#looks++;
    this.#closeSilent();
    this.#suspecting ??= this.#probeSuspect().finally(() => (this.#suspecting = undefined));
    this.#rechecking ??= this.#recheck().finally(() => (this.#rechecking = undefined));
    noteWaits(this.#held, () => ({ probeAt: this.#looks }));
    this.#timer = undefined;
    if (this.#held.size > 0 || this.#silences.size > 0) this.#lookLater();
  }

  #closeSilent(): void {
    for (const held of this.#held) {
      if (held.wait === undefined || !this.has(held.schema)) continue;
      held.leave!();
      held.connection.discard(doesNotAnswer(held.schema));
    }
  }

  async #probeSuspect(): Promise<void> {
    const due = [...this.#held].filter(({ wait }) => wait !== undefined && wait.probeAt <= this.#looks);
    const [first] = due.sort((a, b) => a.wait!.probeAt - b.wait!.probeAt);
    if (first === undefined) return;
    const waits = new Set(due.filter(({ schema }) => schema === first.schema).map(({ wait }) => wait!));
    const silence = await this.#find(first.schema).catch(ignore);
    for (const wait of waits) wait.probeAt = this.#looks + looksForProbe;
    const stillWaits = [...this.#held].some(({ wait }) => wait !== undefined && waits.has(wait));
    if (silence === undefined || !stillWaits) return;
    this.#silences.set(first.schema, silence);
    this.#closeSilent();
  }

  /** Goes on until one is still silent. If the server itself is away, the statements find that out as usual. */
  async #recheck(): Promise<void> {
    for (const [schema, before] of this.#silences) {
      const silence = await this.#find(schema, before).catch(ignore);
      this.#silences.delete(schema);
      if (silence !== undefined) return void this.#silences.set(schema, silence);
    }
  }
}
