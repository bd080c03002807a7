import { invalidOption } from "../errors.ts";
import type { Rule } from "../util/options/option-rules.ts";
import { refuseOption } from "../util/options/refuse-option.ts";
import { showValue } from "../util/show-value.ts";
import { checkIdentity } from "./check-message.ts";
import { changeMessage, withOrigin } from "./create-message.ts";
import { formerIdentityOf, withFormerIdentity } from "./former-identity.ts";
import { isRejected, type Received } from "./message.ts";

/** The name under which ids are stored, by each other name of that producer. */
export type ProducerAliases = Readonly<Record<string, string>>;

const isName = (producer: unknown): boolean =>
  typeof producer === "string" && checkIdentity({ id: "id", producer }) === undefined;

/** The rule of the option `producerAliases`. */
export const someAliases: Rule = (aliases, field) => {
  const isObject = typeof aliases === "object" && aliases !== null;
  if (
    !isObject ||
    Object.getPrototypeOf(aliases) !== Object.prototype ||
    !Object.entries(aliases).flat().every(isName)
  )
    refuseOption(
      `${field} must have a producer's old name by its new name, such as { checkout: "payments" }`,
      aliases,
    );
  const twice = Object.values(aliases as ProducerAliases).find((name) => Object.hasOwn(aliases, name));
  if (twice !== undefined)
    throw invalidOption(
      `${field} has ${showValue(twice)} as a new and as an old name. Give each new name the oldest name.`,
    );
};

/** Returns the name under which the ids of a producer are stored. */
export const storedProducer = (name: string, aliases: ProducerAliases | undefined): string =>
  aliases !== undefined && Object.hasOwn(aliases, name) ? aliases[name]! : name;

/** Gives a message the old name of its producer. If its id was stored under the new name before the alias existed, it is still a duplicate. */
export function withStoredProducer(received: Received, aliases: ProducerAliases | undefined): Received {
  if (aliases === undefined) return received;
  if (isRejected(received)) {
    const { identity } = received;
    if (typeof identity.producer !== "string") return received;
    return { ...received, identity: { ...identity, producer: storedProducer(identity.producer, aliases) } };
  }
  const { producer: given, id, origin } = received;
  const producer = storedProducer(given, aliases);
  const alias = producer === given ? Object.keys(aliases).find((name) => aliases[name] === given) : given;
  if (alias === undefined) return received;
  // A message has only one former identity, and another id matters more.
  const hasOtherId = (formerIdentityOf(received)?.id ?? id) !== id;
  const message = producer === given ? received : withOrigin(changeMessage(received, { producer }), origin);
  return hasOtherId ? message : withFormerIdentity(message, { producer: alias });
}
