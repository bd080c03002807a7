import type { ConsumerDefinition, RouteDefinition } from "transactional-inbox";
import type { World } from "../world/world.ts";

/** What each entry of the two lists may say about other entries. */
export interface Entry {
  /** It means nothing without these features. */
  readonly needs?: readonly string[];
  /** The first version that has this feature. An earlier release plays the default in its place. */
  readonly since?: string;
  /** It cannot be combined with these entries, for the given reason. */
  readonly excludes?: Readonly<Record<string, string>>;
  /** The product refuses it beside these entries, with such an error. Each gets a case that shows the refusal. */
  readonly refusedWith?: Readonly<Record<string, RegExp>>;
  /** It cannot happen while one of these lasts. Names with a comma between them hold it back only together. */
  readonly heldBackBy?: readonly string[];
  /** It takes much time. So a case has it only for a new pair, or by chance beside one of these. */
  readonly rareUnless?: readonly string[];
  /** A push plays it only in these cases, such as `github,stop`, and `--all` adds cases for its pairs. All other cases stay as they are. */
  readonly ownCases?: readonly string[];
  /** Whether it has really happened so far. An entry that always happens needs none. */
  hasHappened?(world: World): boolean;
}

export const outages: readonly string[] = ["locked-schema", "read-only-database", "silent-database"];
/** With these, no handler runs. */
export const noRuns: readonly string[] = [...outages, "pause-consumer", "pause-route", "accept,function"];
/** With these, no handler reaches its end. */
export const noResults: readonly string[] = [...noRuns, "broken-release", "locked-table", "stop"];

/** One way to write a part of the service. */
export interface Feature extends Entry {
  readonly consumer?: Partial<ConsumerDefinition>;
  readonly route?: Partial<RouteDefinition>;
}

/** Something that happens to the service. The traffic goes on between `begin` and `end`. */
export interface Event extends Entry {
  /** What the doctor must speak of, some minutes after the event. */
  readonly leaves?: RegExp;
  /** Runs before all traffic. */
  longAgo?(world: World): Promise<unknown>;
  /** Runs before either event begins. */
  prepare?(world: World): Promise<unknown>;
  begin?(world: World): Promise<unknown>;
  /** Runs beside the traffic. The events end when it has resolved. */
  meanwhile?(world: World, traffic: Promise<void>): Promise<unknown>;
  /** Runs beside the traffic too, but may have to wait for the end of the other event. */
  command?(world: World): Promise<unknown>;
  end?(world: World): Promise<unknown>;
  /** Runs when all messages are settled. */
  finally?(world: World): Promise<unknown>;
}

/** The option `retry.maxDelayMs` of every case. */
export const maxDelayMs = 60_000;

/** A pause reaches all processes within two seconds. */
export const pauseMs = 2_500;
