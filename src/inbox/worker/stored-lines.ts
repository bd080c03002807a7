import type { TakenMessage } from "../../store/queue/take.ts";
import { callEarlier } from "../../store/queue/webhook-lines.ts";
import type { InLine, Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";

const mostAtOnce = 1_000;

/**
 * Keeps a key's stored webhooks in the order in which they came, whichever of them is due first.
 *
 * If the first one fails, but not by itself, the later ones must not commit before it. Yet it may be the only bad one, and its key may be the
 * route's only one. So those in hand run on trial, and are rolled back. If one works, earlier ones that then fail again are passed.
 */
export class StoredLines {
  readonly #context: LaneContext;
  readonly #sources: readonly string[];
  /** For each key, the position of the webhook that has worked on trial. */
  readonly #proven = new Map<string, bigint>();
  #most = 1;

  constructor(context: LaneContext, sources: readonly string[]) {
    this.#context = context;
    this.#sources = sources;
  }

  /** Finds the place in its line of each webhook with a key, by position. Never rejects. */
  async arrange(taken: readonly TakenMessage[]): Promise<ReadonlyMap<string, InLine>> {
    const { store, name, settings } = this.#context;
    const sources = this.#sources;
    const keyed = taken.filter(({ key, source = "" }) => key !== undefined && sources.includes(source));
    const places = new Map<string, InLine>();
    if (keyed.length === 0) return places;
    const positions = keyed.map(({ position }) => position);
    const earlier = await callEarlier(store, name.consumer, { sources, positions, most: this.#most }).catch(
      (error: unknown) => {
        settings.log.repeated(
          "warn",
          "lines",
          `Stored webhooks wait, because their order is not known: ${settings.log.textOf(error)}`,
        );
        return { called: 0, behind: positions };
      },
    );
    const behind = new Set(earlier.behind);
    const later = new Map<string, InLine>();
    for (const { tenant, key, position, lastCode } of keyed.toReversed()) {
      const line = `${tenant}\0${key}`;
      const next = later.get(line);
      const place: InLine = {
        ofKey: next?.ofKey ?? { isFailing: false },
        behind: !behind.has(position) ? undefined : earlier.called > 0 ? "called" : "blocked",
        isFollowed: next !== undefined,
        hasWorked: false,
        mayBePassed: BigInt(position) < (this.#proven.get(line) ?? 0n),
        wasPassed: lastCode === "webhook-failing",
        begunAt: performance.now(),
      };
      later.set(line, place);
      places.set(position, place);
    }
    return places;
  }

  /** A lane is done with a message, whatever became of it. */
  done({ pending, processed, tenant, message }: Item): void {
    if (pending?.line === undefined) return;
    // Another process may have applied them.
    if (this.#proven.size >= mostAtOnce) this.#proven.clear();
    const [line, position] = [`${tenant}\0${message.key}`, BigInt(pending.position)];
    if (processed !== undefined) {
      if (this.#proven.get(line) === position) this.#proven.delete(line);
      this.#most = processed.outcome === "applied" || this.#proven.has(line) ? mostAtOnce : 1;
    } else if (pending.line.hasWorked) {
      this.#proven.set(line, position);
      this.#most = mostAtOnce;
    }
  }
}
