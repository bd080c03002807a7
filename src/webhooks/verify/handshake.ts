import type { ArrivedRequest } from "../../message/senders/sender.ts";
import type { Log } from "../../observe/log.ts";
import { checkSignature } from "./authenticate.ts";
import type { ReceiverSettings } from "../http-options.ts";
import { Refusal } from "../answer/problem.ts";

// A stranger may choose the text, so no browser may read it as a page.
const headers = { "cache-control": "no-store", "x-content-type-options": "nosniff" };

/** Answers a request that is not a message, for a route with a sender. Resolves with `undefined` for any other. Rejects with a `Refusal`. */
export async function answerHandshake(
  method: string,
  arrived: ArrivedRequest,
  { settings, log }: { readonly settings: ReceiverSettings; readonly log: Log },
): Promise<Response | undefined> {
  if (method === "HEAD") return new Response(null, { headers });
  const handshake = await settings.handshake?.(arrived);
  if (handshake === undefined) return undefined;
  const { text, json, verified } = handshake;
  if ((typeof text === "string") === (json !== undefined))
    throw new Error("A sender's handshake must return { text }, { json } or undefined.");
  if (verified === undefined) await checkSignature(arrived, settings, log);
  else if (verified !== true)
    throw new Refusal({
      status: 401,
      code: "not-authenticated",
      title: "The handshake's token is missing or wrong.",
    });
  if (json !== undefined) return Response.json(json, { headers });
  return new Response(text, { headers: { ...headers, "content-type": "text/plain; charset=utf-8" } });
}
