import { InboxError } from "../errors.ts";
import { fingerprintMode } from "../message/fingerprint.ts";
import { behindDecoder } from "../message/formats/decoded.ts";
import { readJson } from "../message/json-document.ts";
import { isRejected, type Received } from "../message/message.ts";
import { fingerprintOf } from "../message/same-payload.ts";
import { showValue } from "../message/show-value.ts";
import {
  arrivedIdentity,
  bodyOf,
  newId,
  type RepairInput,
  type RouteRepair,
} from "../operate/repair-message.ts";
import type { QuarantineEntry } from "../store/quarantine/find-entry.ts";
import type { OpenRoute } from "./open-route.ts";
import { hasCopiesWithoutTenant, partsOf, readByRoute } from "./route-message.ts";

/**
 * Adds the parts that a route finds in a repaired payload. A part stays as it arrived if the repair does not change it, because it may have
 * come from the broker. Throws `decision-needs` if the producer's copy of the repaired message would be applied again.
 */
export function repairByRoute(route: OpenRoute, entry: QuarantineEntry, given: RepairInput): RouteRepair {
  const { payload, headers } = bodyOf(entry);
  // Quarantine has a payload as its handler gets it, and so has a repair.
  const format = route.format && behindDecoder(route.format);
  const before = partsOf(route, readByRoute(route, { body: payload, headers }, format));
  const repaired = {
    body: given.payload === undefined ? payload : given.payload,
    headers: given.headers ?? headers,
  };
  const read = readByRoute(route, repaired, format);
  const after = partsOf(route, read);
  const arrived = { ...arrivedIdentity(entry), key: entry.key, type: entry.type };
  const found = (part: keyof typeof arrived): string | undefined =>
    !arrived[part] || after[part] !== before[part] ? after[part] : undefined;

  function agreed(part: string, stated: string | undefined, own: string | undefined): string | undefined {
    if (stated === undefined || own === undefined || stated === own) return stated ?? own;
    throw refusal(
      entry,
      `The route ${route.name} gives it the ${part} ${showValue(own)}, and not ${showValue(stated)}. Its copies would not be recognized.`,
    );
  }

  for (const part of ["tenant", "producer", "id", "key", "type"] as const) {
    const named = (part === "id" ? newId(entry, given) : given[part]) ?? after[part];
    if (named === undefined && isRemoved(arrived[part], payload, repaired.body))
      throw refusal(
        entry,
        `The repair changes a value that was also its ${part}, and the format of the route ${route.name} finds no ${part} in the payload. ` +
          `Say which ${part} it has now, with --${part}.`,
      );
  }
  // A custom format may find tenants without saying so. Only a message that it has read shows that it finds none.
  const wasRead = entry.messageId !== undefined || (read !== undefined && !isRejected(read));
  const hasNoTenant = hasCopiesWithoutTenant(route) && wasRead && !arrived.tenant;
  const ownTenant = after.tenant ?? (hasNoTenant ? "" : undefined);
  const tenant = given.tenant === undefined ? found("tenant") : agreed("tenant", given.tenant, ownTenant);
  if (tenant === undefined && !arrived.tenant && route.format?.findsTenant === true)
    throw refusal(
      entry,
      `The format of the route ${route.name} finds no tenant in it. Add the tenant to the payload, or name it with --tenant.`,
    );
  const changes = {
    ...given,
    tenant,
    producer: agreed("producer", given.producer, found("producer")),
    id: agreed("id", newId(entry, given), found("id")),
    key: given.key ?? found("key"),
    type: given.type ?? found("type"),
  };
  const isTimeNew = entry.time === undefined || after.time?.getTime() !== before.time?.getTime();
  const time = isTimeNew ? after.time : undefined;
  return { ...(entry.messageId === undefined ? asDelivered(route, changes, read) : { changes }), time };
}

/**
 * Whether the second JSON document holds a value less often than the first. Some formats cannot read a single payload, such as those for a list of
 * events. Then only this shows that a repair may have changed a part.
 */
function isRemoved(value: string | undefined, before: Payload, after: Payload): boolean {
  return Boolean(value) && timesIn(after, value) < timesIn(before, value);
}

type Payload = Uint8Array | string | null;

function timesIn(payload: Payload, wanted: string | undefined): number {
  const document = readJson(payload);
  const values = typeof document === "string" ? [] : [document.value];
  for (const value of values)
    if (typeof value === "object" && value !== null)
      for (const inner of Object.values(value)) values.push(inner);
  return values.filter((value) => (typeof value === "number" ? String(value) : value) === wanted).length;
}

/** An entry without an id holds a whole delivery, which is compared byte for byte. Its repair becomes the message that a correct copy would be. */
function asDelivered(route: OpenRoute, changes: RepairInput, read: Received | undefined): RouteRepair {
  const mode = fingerprintMode(route.options.fingerprint);
  if (read === undefined || isRejected(read)) return { changes, fingerprintMode: mode };
  return {
    changes: { ...changes, payload: read.bytes, headers: read.headers },
    fingerprintMode: fingerprintOf(read, mode).mode,
  };
}

const refusal = ({ id }: QuarantineEntry, why: string): InboxError =>
  new InboxError("decision-needs", `Entry ${id} cannot be repaired. ${why}`);
