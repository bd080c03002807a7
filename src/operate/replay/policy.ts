import { InboxError } from "../../errors.ts";
import { anyOf, anything, aWholeNumber, checkOptions, mustBe } from "../../util/options/option-rules.ts";
import { checkConsumer, checkName } from "../../message/check-name.ts";
import { maxConsumerBytes } from "../../message/limits.ts";
import { refuseOption } from "../../util/options/refuse-option.ts";
import { showValue } from "../../util/show-value.ts";

/**
 * What happens to effects that the handler requests. `refuse`: the replay ends at the first one. `drop`: they are counted
 * and not sent.
 *
 * @remarks
 * `refuse` also ends the replay if the handler cancels or replaces an effect, through any outbox. With `drop`, `cancel` and
 * `replace` return `unknown`.
 */
export type ReplayEffects = "refuse" | "drop" | "send";

/** Builds a read model from the same messages, beside the original consumer. */
export interface RebuildPolicy {
  /** Which policy this is. */
  readonly kind: "rebuild";
  /** The original consumer, which does not change. */
  readonly of: string;
  /** The name under which messages are processed. Not the original consumer's. */
  readonly consumer: string;
  /** What happens to effects that the handler requests. Default `refuse`. */
  readonly effects?: "refuse" | "drop" | undefined;
}

/** Builds the next version of a projection, which takes over from the version before. */
export interface ProjectionPolicy {
  /** Which policy this is. */
  readonly kind: "projection";
  /** The projection's name, without its version. */
  readonly name: string;
  /** The version to build. Its consumer is `name@version`. */
  readonly version: number;
  /** The consumer that it takes over from. Default: the version before. Version 1 has none. */
  readonly of?: string | undefined;
  /** Default `refuse`. The old version has sent them. */
  readonly effects?: "refuse" | "drop" | undefined;
}

/**
 * Corrects what a consumer has applied, once for each message and migration. Only takes messages that the original consumer has applied, with
 * the payload that it has applied.
 */
export interface CompensatePolicy {
  /** Which policy this is. */
  readonly kind: "compensate";
  /** The consumer whose work is corrected. */
  readonly of: string;
  /** The name of the correction, without `#`. A message is corrected once for each name. */
  readonly migration: string;
  /** Only corrects messages that these handler versions have applied. Default: all. */
  readonly appliedBy?: readonly string[] | undefined;
  /** Default `refuse`. `send`: effects of the correction itself are sent, such as a refund. */
  readonly effects?: ReplayEffects | undefined;
}

/** Why messages are handled again. There is no default, because the consequences differ. */
export type ReplayPolicy = RebuildPolicy | ProjectionPolicy | CompensatePolicy;

/** A checked policy with its defaults. */
export interface ReplayTarget {
  readonly kind: ReplayPolicy["kind"];
  /** The name under which messages are processed. */
  readonly consumer: string;
  readonly of: string | undefined;
  readonly effects: ReplayEffects;
  readonly appliedBy: readonly string[] | undefined;
}

/**
 * The consumer name of a version of a projection: `defineConsumer({ name: projection("balances", 3), … })`. Throws `invalid-option`.
 *
 * @remarks
 * Two versions share an effect if it has the same `id`, or without an `id`, the same position among a message's effects. If both request it at
 * once, it can be sent twice above `read committed`, or if one consumer has no `@` in its name. Give both one `outbox.producer`, and each effect an `id`.
 * Let only one version call `outbox.replace`, because the slower one can bring back an older effect if it handles many messages in one call, or is
 * over 1,000 replacements behind. A `send` of a cancelled id does nothing if another version has requested it, or if you set `outbox.producer`.
 */
export function projection(name: string, version: number): string {
  checkConsumer("projection", name);
  aWholeNumber(1, 2_147_483_647)(version, "version");
  return checkConsumer("The projection's name with its version", `${name}@${version}`);
}

/** The consumer name of a correction. Throws `invalid-option`. */
export function migrationConsumer(of: string, migration: string): string {
  checkConsumer("of", of);
  checkName("migration", migration, maxConsumerBytes);
  // The last "#" separates them, so that no two pairs have the same name.
  if (migration.includes("#")) refuseOption("migration must be a text without #", migration);
  return checkConsumer("The consumer's name of the correction", `${of}#${migration}`);
}

// The names are checked where they are put together.
const commonRules = { kind: anything, of: anything, effects: anyOf("refuse", "drop") };

/** Checks a policy. Throws `replay-refused` if there is none, and `invalid-option` if one of its fields is wrong. */
export function replayTarget(policy: ReplayPolicy): ReplayTarget {
  const kind: unknown = (policy as { kind?: unknown } | undefined)?.kind;
  switch (kind) {
    case "rebuild": {
      checkOptions("policy.", policy as RebuildPolicy, { ...commonRules, consumer: anything });
      const { of, consumer, effects } = policy as RebuildPolicy;
      checkConsumer("of", of);
      return withOwnName({ kind, of, consumer: checkConsumer("consumer", consumer) }, effects);
    }
    case "projection": {
      checkOptions("policy.", policy as ProjectionPolicy, {
        ...commonRules,
        name: anything,
        version: anything,
      });
      const { name, version, of, effects } = policy as ProjectionPolicy;
      const consumer = projection(name, version);
      if (of !== undefined) checkConsumer("of", of);
      const original = of ?? (version > 1 ? projection(name, version - 1) : undefined);
      return withOwnName({ kind, of: original, consumer }, effects);
    }
    case "compensate": {
      checkOptions("policy.", policy as CompensatePolicy, {
        ...commonRules,
        migration: anything,
        appliedBy: mustBe("a list of one or more handler versions", isListOfTexts),
        effects: anyOf("refuse", "drop", "send"),
      });
      const { of, migration, appliedBy, effects = "refuse" } = policy as CompensatePolicy;
      return { kind, consumer: migrationConsumer(of, migration), of, appliedBy, effects };
    }
    default:
      throw new InboxError(
        "replay-refused",
        `A replay needs a policy: rebuild, projection or compensate; got ${showValue(kind)}.`,
      );
  }
}

/** Under the original consumer's name every message would be a duplicate. */
function withOwnName(
  target: Pick<ReplayTarget, "kind" | "of" | "consumer">,
  effects: RebuildPolicy["effects"] = "refuse",
): ReplayTarget {
  if (target.consumer !== target.of) return { ...target, appliedBy: undefined, effects };
  throw new InboxError(
    "replay-refused",
    `${showValue(target.consumer)} has applied these messages, and does not apply them twice. Choose another name for the ${target.kind}. To correct what was applied, use compensate.`,
  );
}

const isListOfTexts = (list: unknown): list is readonly string[] =>
  Array.isArray(list) && list.length > 0 && list.every((one) => typeof one === "string" && one !== "");
