import { ignore } from "../../errors.ts";
import { Poller, type PollerParts } from "../../queue/poller.ts";
import { detourName } from "../../store/many-schemas/detour-name.ts";
import { inTime } from "../../store/many-schemas/in-time.ts";
import type { SchemaStores } from "../../store/many-schemas/schema-stores.ts";
import { withWork } from "../../store/queue/with-work.ts";
import { within } from "../../util/within.ts";

/** A run for which the scan finds work. */
export interface Scanning extends Pick<PollerParts, "visit" | "failed"> {
  /** Called before each scan with the schemas there are now. */
  readonly begin: (schemas: readonly string[]) => void;
  /** Called for a schema that has messages waiting in `home`. */
  readonly isKept: (schema: string) => void;
}

const scanMs = 5_000;
const lastVisitMs = 1_000;

/** Scans the schemas of a consumer once for all of its runs in this process. */
export class SchemaScan {
  /** Scans from the start of the first run to the end of the last. */
  poller: Poller;
  readonly #parts: PollerParts;
  readonly #consumer: string;
  readonly #runs = new Set<Scanning>();
  readonly #visits = new Set<Promise<unknown>>();
  #schemas: readonly string[] = [];
  #stopping = new AbortController();
  #ended: Promise<void> | undefined;

  constructor(stores: SchemaStores, consumer: string) {
    this.#consumer = consumer;
    this.#parts = {
      stores,
      queues: [consumer],
      scanMs,
      begin: (schemas) => this.#begin((this.#schemas = schemas), this.#runs),
      visit: async (...found) => {
        const visit = Promise.all([...this.#runs].map((run) => run.visit(...found)));
        this.#visits.add(visit);
        await visit.finally(() => this.#visits.delete(visit));
      },
      failed: (schema, error) => this.#runs.forEach((run) => run.failed(schema, error)),
    };
    this.poller = new Poller(this.#parts, this.#stopping.signal);
  }

  /** Scans for a run until `stopping` is aborted. Resolves when the last visit for it has ended. Never rejects. */
  async serve(run: Scanning, stopping: AbortSignal): Promise<void> {
    if (stopping.aborted) return;
    this.#runs.add(run);
    this.#ended ??= this.poller.run();
    // The scan may have passed some schemas already.
    if (this.#schemas.length > 0) this.#begin(this.#schemas, [run]).catch(ignore);
    for (const schema of this.#schemas) this.poller.lookIn(schema, 0);
    await new Promise<unknown>((resolve) =>
      stopping.addEventListener("abort", () => resolve(this.#leave(run)), { once: true }),
    );
  }

  async #leave(run: Scanning): Promise<void> {
    this.#runs.delete(run);
    if (this.#runs.size > 0) return void (await within(Promise.allSettled(this.#visits), lastVisitMs));
    const ended = this.#ended;
    this.#stopping.abort();
    this.#stopping = new AbortController();
    this.poller = new Poller(this.#parts, this.#stopping.signal);
    [this.#ended, this.#schemas] = [undefined, []];
    await ended;
  }

  async #begin(schemas: readonly string[], runs: Iterable<Scanning>): Promise<void> {
    const nameOf = (schema: string): string => detourName(this.#consumer, schema);
    for (const run of runs) run.begin(schemas);
    const { queues } = await withWork(inTime(this.#parts.stores.home), schemas.map(nameOf), false);
    const kept = new Set(queues);
    for (const schema of schemas.filter((one) => kept.has(nameOf(one))))
      for (const run of runs) if (this.#runs.has(run)) run.isKept(schema);
  }
}
