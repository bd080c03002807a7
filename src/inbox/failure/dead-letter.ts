import { withoutCredentials } from "../../message/credential-headers.ts";
import { needsDecisionHeader } from "../../message/needs-decision.ts";
import { showValue } from "../../util/show-value.ts";
import { requestHeader } from "../../message/stored-webhook.ts";
import { checkEffect } from "../../outbox/check-effect.ts";
import type { DeadLetter } from "../../store/quarantine/request-letter.ts";
import { hasPartitionKey } from "../../message/keyless.ts";
import type { Item } from "../item.ts";
import type { LaneContext } from "../lane-context.ts";
import { classifyError } from "./classify-error.ts";

const codeHeader = "dead-letter-code";

/** A stored webhook's URL may hold a token. With its signature, the letter's receiver could send the webhook again. */
const isSecret = (header: string): boolean =>
  header === requestHeader || /signature|hmac|^set-cookie$/i.test(header);

/** Returns the letter that a message's route wants for an entry in quarantine, if any. */
export function deadLetterOf({ settings }: LaneContext, item: Item, code: string): DeadLetter | undefined {
  const { destination, codes } = settings.route.deadLetters ?? {};
  const { message, digest, tenant, producer, id } = item;
  if (destination === undefined || codes?.includes(code) !== true) return undefined;
  // A letter that fails in another route must not start a loop. A replay's message only waits for a decision.
  if (codeHeader in message.headers || needsDecisionHeader in message.headers) return undefined;
  return {
    effectOf(entry) {
      const headers = {
        ...Object.fromEntries(
          Object.entries(withoutCredentials(message.headers)).filter(([name]) => !isSecret(name)),
        ),
        [codeHeader]: code,
        "dead-letter-entry": entry,
        "dead-letter-id": id,
        "dead-letter-producer": producer,
        ...(message.key !== undefined && !hasPartitionKey(message) && { "dead-letter-key": message.key }),
      };
      // An erasure finds a message's effects by its digest. The zero keeps this id apart from those that a handler's effects get.
      const name = { destination, tenant, id: `${digest}-0${entry}` };
      // It has no key. In the same consumer, it would otherwise wait behind the message that it reports.
      const letter = { ...name, type: message.type, payload: message.bytes, headers };
      return checkEffect(settings.outbox.producer, letter, undefined);
    },
    isPassing: (error) => ["conflict", "environment"].includes(classifyError(error)),
    onLost: (entry, error) =>
      settings.log.error(
        `The message ${showValue(id)} goes to quarantine as entry ${entry}, but without a dead letter: ${settings.log.textOf(error)}`,
      ),
  };
}
