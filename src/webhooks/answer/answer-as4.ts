import type { Answer } from "../../inbox/calls/answers.ts";
import { notesOf } from "../../message/create-message.ts";
import { openAs4, type As4Notes } from "../../message/formats/as4.ts";
import { decodeXml } from "../../message/formats/as4-envelope.ts";
import type { Message } from "../../message/message.ts";
import { withoutByteOrderMark } from "../../message/utf8.ts";
import { as4ContentType, conflictSignal, receiptSignal, type SignalParts } from "./as4-signal.ts";
import { copyUserMessage } from "./as4-user-message.ts";
import { countTurnedAway } from "../count-requests.ts";
import type { VerifiedRequest } from "../http-options.ts";
import { processKeeping } from "./keep-answer.ts";
import { outcomeResponse } from "./outcome-response.ts";
import { Refusal } from "./problem.ts";
import { refusalResponse } from "./refusal-response.ts";
import { responseOf } from "./stored-response.ts";

/**
 * Processes an AS4 user message, and answers with its receipt if it is applied or in quarantine. A duplicate gets the receipt
 * of the first message, byte for byte. A message that failed gets no receipt, so that its sender repeats it. A response of the
 * handler is sent only if it is a refusal.
 */
export async function answerAs4(message: Message, verified: VerifiedRequest): Promise<Response> {
  const { signed, options, settings, now } = verified;
  const { engine, as4 = {} } = options;
  // A receipt would tell the sender that everything has arrived.
  const notes: As4Notes | undefined = notesOf(message);
  if (notes?.lacksPart) {
    const title = "The AS4 message names an attachment that the request does not carry.";
    throw new Refusal({ status: 400, code: "malformed", title });
  }
  const partsOf = (): SignalParts => ({
    refToMessageId: message.id,
    domain: as4.domain ?? "receiver.invalid",
    now: now(),
  });
  const answerWith = async (envelope: string): Promise<Answer> => {
    const { contentType, body } =
      as4.sign === undefined
        ? { contentType: as4ContentType, body: Buffer.from(envelope) }
        : await as4.sign(envelope, signed);
    return { request: "", status: 200, headers: { "content-type": contentType }, body };
  };

  // Written before the message is claimed: without a receipt, the sender would repeat an applied message forever.
  const receipt = receiptSignal(partsOf(), userMessageIn(verified));
  if (Buffer.byteLength(receipt) > settings.maxAnswerBytes) {
    throw new Refusal({
      status: 413,
      code: "receipt-too-large",
      title: "The user message is too large to be repeated in a receipt.",
      detail: `The limit is ${settings.maxAnswerBytes} bytes.`,
    });
  }
  const { processed, answer } = await processKeeping(message, verified, {
    ignoresResponse: true,
    fallback: () => answerWith(receipt),
  });
  await countTurnedAway(engine, [message], [processed]);
  const refusal = await refusalResponse([message], [processed], verified);
  if (refusal !== undefined) return refusal;
  if (processed.settle === "retry") return outcomeResponse(processed);
  if (processed.outcome === "conflict") return responseOf(await answerWith(conflictSignal(partsOf())));
  const stored = answer ?? (await engine.answers.find(message));
  // If it was received in another way, or is in quarantine, it has no receipt yet.
  return responseOf(stored ?? (await engine.answers.keepNow(message, await answerWith(receipt))));
}

function userMessageIn({ delivery, signed }: VerifiedRequest): string {
  const opened = openAs4(delivery, signed.body);
  const envelope = typeof opened === "string" ? undefined : decodeXml(opened.envelope);
  // The format has read this envelope before.
  if (envelope === undefined) throw new Error("The envelope of an AS4 message cannot be read a second time.");
  return copyUserMessage(withoutByteOrderMark(envelope));
}
