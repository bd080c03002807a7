import { checkContent, checkIdentity, storableKey } from "../../message/check-message.ts";
import { isSecretHeader } from "../../message/credential-headers.ts";
import { readJson } from "../../message/json-document.ts";
import { hasStandInKey } from "../../message/keyless.ts";
import { needsDecisionHeader } from "../../message/needs-decision.ts";
import { propertyText } from "../../message/property.ts";
import { traceHeaders } from "../../message/trace-headers.ts";
import { checkEffect } from "../../outbox/check-effect.ts";
import type { QuarantineInsert } from "../../store/quarantine/quarantine-message.ts";
import type { LaneContext } from "../lane-context.ts";

/** Adds the letter that a route wants for an entry. The letter takes only parts that are valid, so no message can fail it. */
export function withLetter(context: LaneContext, entry: QuarantineInsert): QuarantineInsert {
  const { destination, codes } = context.settings.route.deadLetters ?? {};
  const { identity, headers: given, payload } = entry;
  // A letter that fails in another route must not start a loop. A replay's message only waits for a decision.
  if (destination === undefined || "dead-letter-code" in given || needsDecisionHeader in given) return entry;
  const [tenant, producer, id] = ["tenant", "producer", "id"].map((part) => {
    const text = propertyText(identity ?? entry.rawIdentity, part);
    return checkIdentity({ producer: "any", id: "any", [part]: text }) === undefined ? text : undefined;
  });
  const type = checkContent({ payload, type: entry.type }) === undefined ? entry.type : undefined;
  const key = hasStandInKey(entry) ? undefined : storableKey(entry.key);
  const headers = carriedHeaders(context, entry);
  const letter: QuarantineInsert["letter"] = (number, code) => {
    if (!codes!.includes(code)) return undefined;
    for (const [name, value] of Object.entries({ code, entry: number, id, producer, key }))
      if (value !== undefined) headers.set(`dead-letter-${name}`, value);
    // An erasure finds a message's effects by its digest. The zero keeps this id apart from those that a handler's effects get.
    const name = { destination, tenant, id: `${identity?.digest ?? entry.fingerprint.digest}-0${number}` };
    // It has no key. In the same consumer, it would otherwise wait behind the message that it reports.
    const effect = { ...name, type, payload, headers: Object.fromEntries(headers) };
    const { producer: own, check } = context.settings.outbox;
    return checkEffect(own, effect, { clock: check.clock, acceptedBytes: () => Infinity });
  };
  return { ...entry, letter };
}

/** Returns the headers that a letter takes from its message. A secret one travels only if the route lists it. */
function carriedHeaders({ store, settings }: LaneContext, entry: QuarantineInsert): Map<string, string> {
  const { headers: listed, decodes } = settings.route.deadLetters!;
  const carried = new Map<string, string>();
  let stated = "";
  for (const [name, value] of Object.entries(entry.headers)) {
    const lower = name.toLowerCase();
    if (!listed.includes(lower) && isSecretHeader(name, store.hidden?.redactHeaders)) continue;
    if (lower === "content-type" || (name === "amqp-content-type" && stated === "")) stated = value;
    else if (/^amqp-(?:correlation-id|reply-to)$/.test(name)) carried.set(`dead-letter-${name}`, value);
    else if (listed.includes(lower) || traceHeaders.some((kind) => kind.test(name))) carried.set(name, value);
  }
  // The stated type may be that of a form or an envelope from which a format has taken the payload. A sender may also be wrong.
  const isJson = typeof readJson(entry.payload) !== "string";
  const isWrong = decodes || (isJson ? /urlencoded|multipart|cloudevents|xml/i : /[/+]json\b/i).test(stated);
  if (!isWrong && /^[ -~]{1,255}$/.test(stated)) return carried.set("content-type", stated);
  return isJson ? carried.set("content-type", "application/json") : carried;
}
