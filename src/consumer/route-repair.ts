import { InboxError } from "../errors.ts";
import { fingerprintMode, type FingerprintMode } from "../message/fingerprint.ts";
import { behindDecoder } from "../message/formats/decoded.ts";
import { readJson } from "../message/json-document.ts";
import { isRejected, type Received } from "../message/message.ts";
import { fingerprintOf } from "../message/same-payload.ts";
import { showValue } from "../util/show-value.ts";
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

const partNames = ["tenant", "producer", "id", "key", "type"] as const;

type Parts = { readonly [Part in (typeof partNames)[number]]?: string | undefined };

/** Adds the parts that a route finds in a repaired payload. Throws `decision-needs` if the producer's copy of it could be applied again. */
export function repairByRoute(route: OpenRoute, entry: QuarantineEntry, given: RepairInput): RouteRepair {
  const arrived: Parts = { ...arrivedIdentity(entry), key: entry.key, type: entry.type };
  const stated: Parts = { ...given, id: newId(entry, given) };
  const { read, found, doubtful, time, fault } = readAgain(route, entry, { given, arrived });
  // Otherwise the operator would name one part after another, and never learn that the file is broken.
  const unread =
    fault === undefined
      ? ""
      : `The route ${route.name} cannot read the new payload: ${fault.replace(/\.$/, "")}. Correct it. If it is right as it is: `;
  const isRead = read !== undefined && !isRejected(read);
  const { payload } = bodyOf(entry);

  // The entry may hold a whole delivery, or what the format has made of one event. Converting that again would change its amounts.
  const isConverted = isRead && !isSame(read.bytes, given.payload === undefined ? payload : given.payload);
  if (entry.messageId === undefined && isConverted && stated.id === undefined)
    throw refusal(
      entry,
      `The format of the route ${route.name} would unwrap or convert this payload, but a repair reaches the handler as it is. ` +
        "Give the payload that the handler should get, and name the message with --id and --producer.",
    );

  for (const part of partNames) {
    if ((stated[part] ?? found[part]) !== undefined) continue;
    if (doubtful.includes(part) || isRemoved(arrived[part], payload, given.payload))
      throw refusal(
        entry,
        `${unread}The repair may change its ${part}, which the format of the route ${route.name} does not find in the old payload. ` +
          `Say which ${part} it has now, with --${part}.`,
      );
  }

  if ((stated.tenant ?? found.tenant) === undefined && !arrived.tenant) {
    if (route.format?.findsTenant === true)
      throw refusal(
        entry,
        `${unread}The format of the route ${route.name} finds no tenant in it. Add the tenant to the payload, or name it with --tenant.`,
      );
    // A custom format may find tenants without saying so.
    if (entry.messageId === undefined && route.format !== undefined && isUnreadable(read))
      throw refusal(
        entry,
        `${unread}The format of the route ${route.name} cannot read the repair. Name its parts with --id, --producer, --tenant, --key and --type. ` +
          'If it has no tenant, give --tenant "".',
      );
  }

  const hasCallers = route.definition.webhook?.principal !== undefined;
  if (hasCallers && entry.messageId === undefined && stated.tenant === undefined)
    checkCaller(entry, arrived.tenant, found.tenant);

  function agreed(part: "tenant" | "producer" | "id", own: string | undefined): string | undefined {
    if (stated[part] === undefined || own === undefined || stated[part] === own)
      return stated[part] ?? found[part];
    throw refusal(
      entry,
      `The route ${route.name} gives it the ${part} ${showValue(own)}, and not ${showValue(stated[part])}. Its copies would not be recognized.`,
    );
  }
  // The second event of a conflict gets another id than its payload has.
  const ifNew = (part: "producer" | "id"): string | undefined =>
    entry.messageId !== undefined && found[part] === arrived[part] ? undefined : found[part];
  const hasNoTenant =
    hasCopiesWithoutTenant(route) && (entry.messageId !== undefined || isRead) && !arrived.tenant;
  const changes = {
    ...given,
    tenant: agreed("tenant", found.tenant ?? route.definition.tenant ?? (hasNoTenant ? "" : undefined)),
    producer: agreed("producer", ifNew("producer")),
    id: agreed("id", ifNew("id")),
    key: stated.key ?? found.key,
    type: stated.type ?? found.type,
  };
  return { changes, time, fingerprintMode: entry.messageId === undefined ? modeOf(route, read) : undefined };
}

/** A request without an id keeps the tenant that a `principal` has given it. Only the operator may name another, or none. */
function checkCaller(entry: QuarantineEntry, tenant: string | undefined, found: string | undefined): void {
  if (!tenant)
    throw refusal(
      entry,
      'It does not say which tenant has sent it. Name the tenant with --tenant, or give --tenant "" for none.',
    );
  if (found !== undefined && found !== tenant)
    throw refusal(
      entry,
      `It came from the tenant ${showValue(tenant)}, but its payload names ${showValue(found)}. Correct the payload, or confirm that tenant with --tenant.`,
    );
}

/** What a route's format makes of a repair. */
interface Reading {
  readonly read: Received | undefined;
  readonly found: Parts;
  /** Parts that do not count, although the repair gives them a new value. */
  readonly doubtful: readonly string[];
  readonly time: Date | undefined;
  /** Why the format cannot read a new payload. Missing if it cannot read the payload of a good message either. */
  readonly fault: string | undefined;
}

/**
 * Reads a repair with the route's format. A part counts only if the format finds in the old payload what the entry has. Otherwise it came from the
 * broker, an envelope or an earlier repair, and the field in the payload may mean something else. An entry without an id has nothing to compare.
 */
function readAgain(
  route: OpenRoute,
  entry: QuarantineEntry,
  { given, arrived }: { readonly given: RepairInput; readonly arrived: Parts },
): Reading {
  const { payload, headers } = bodyOf(entry);
  // Quarantine has a payload as its handler gets it, and so has a repair.
  const format = route.format && behindDecoder(route.format);
  const body = given.payload === undefined ? payload : given.payload;
  const read = readByRoute(route, { body, headers: given.headers ?? headers }, format);
  const after = partsOf(route, read);
  const fault = given.payload === undefined ? undefined : faultIn(read);
  if (entry.messageId === undefined) {
    const found = { ...after, id: after.id ?? idWithoutTenant(read) };
    return { read, fault, found, doubtful: [], time: after.time };
  }
  const old = readByRoute(route, { body: payload, headers }, format);
  const before = partsOf(route, old);
  const counted = partNames.filter((part) => (before[part] ?? "") === (arrived[part] ?? ""));
  // A part stays if the repair leaves its field out.
  const kept: Parts = isUnreadable(read) ? {} : before;
  return {
    read,
    fault: isUnreadable(old) ? undefined : fault,
    found: Object.fromEntries(counted.map((part) => [part, after[part] ?? kept[part]])),
    doubtful: partNames.filter((part) => ![undefined, before[part], arrived[part]].includes(after[part])),
    time: before.time?.getTime() === entry.time?.getTime() ? after.time : undefined,
  };
}

/** The id of a message that lacks only its tenant or its producer. */
function idWithoutTenant(read: Received | undefined): string | undefined {
  if (read === undefined || !isRejected(read) || read.rejected.code !== "no-identity") return undefined;
  const { id } = read.identity;
  return typeof id === "string" && id !== "" ? id : undefined;
}

const faultIn = (read: Received | undefined): string | undefined =>
  read !== undefined && isRejected(read) && read.rejected.code === "malformed"
    ? read.rejected.text
    : undefined;

/** That includes a format with an async function, which a repair does not wait for. */
const isUnreadable = (read: Received | undefined): boolean =>
  read === undefined || (isRejected(read) && read.rejected.code === "malformed");

/**
 * Whether the second JSON document holds a value less often than the first. Some formats cannot read a single payload, such as those for a list of
 * events. Then only this shows that a repair may have changed a part.
 */
function isRemoved(value: string | undefined, before: Payload, after: Payload | undefined): boolean {
  return Boolean(value) && after !== undefined && timesIn(after, value) < timesIn(before, value);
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

/** An entry without an id is compared byte for byte. Its repair is compared as a correct copy would be. */
function modeOf(route: OpenRoute, read: Received | undefined): FingerprintMode {
  const mode = fingerprintMode(route.options.fingerprint);
  return read === undefined || isRejected(read) ? mode : fingerprintOf(read, mode).mode;
}

const isSame = (one: Payload, other: Payload): boolean =>
  Buffer.from(one ?? "").equals(Buffer.from(other ?? ""));

const refusal = ({ id }: QuarantineEntry, why: string): InboxError =>
  new InboxError("decision-needs", `Entry ${id} cannot be repaired. ${why}`);
