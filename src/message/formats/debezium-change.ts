import { canonicalJson } from "../canonical-json.ts";
import { readJson, type JsonDocument } from "../json-document.ts";
import { maxIdBytes } from "../limits.ts";
import { showValue } from "../../util/show-value.ts";
import { decodeUtf8 } from "../utf8.ts";
import { fault, ignored, malformed, readAs, refused } from "./format.ts";
import type { Format, RawDelivery, ReadItem, Why } from "./format.ts";
import { keyText } from "./header-value.ts";
import { fieldNames, noId } from "./no-id.ts";
import { joinName, joinNameWithin } from "./join-name.ts";
import { isHeartbeat, unwrapSchema } from "./debezium-schema.ts";
import { noted } from "./notes.ts";
import { withFormerIdentity } from "../former-identity.ts";
import { checkOptions } from "../../util/options/option-rules.ts";
import { partRules, withParts, type PartOptions } from "./parts.ts";

/** The fields of `source` that hold the change's position in the database's log. */
const positions: Readonly<Record<string, readonly string[]>> = {
  postgresql: ["lsn"],
  mysql: ["file", "pos", "row"],
  mariadb: ["file", "pos", "row"],
  sqlserver: ["change_lsn", "event_serial_no"],
};

const why: Why = {
  identity:
    "the change's position in the database's log with its operation and row key, in the connector's and table's name",
  payload: "the change envelope, without the schema that a converter may put round it",
  key: "the Kafka key, which is the row's key",
  time: "source.ts_ms, when the database made the change",
};

/**
 * Debezium's change events from PostgreSQL, MySQL, MariaDB and SQL Server; use `custom` for other connectors. The identity
 * is the position in the database's log, which stays the same when a connector restarts and sends changes again. Tombstones,
 * heartbeats and transaction markers are ignored. The fingerprint leaves out what describes the connector, such as
 * `ts_ms`, the time at which it read the change.
 */
export function debeziumChange(options: PartOptions = {}): Format {
  checkOptions("debeziumChange: ", options, partRules);
  return withParts(options, {
    name: "debezium-change",
    identifiedBy: { id: "(the position of a change)", producer: "(the connector and table)" },
    fingerprint: {
      by: "json",
      except: ["/source/sequence", "/source/version", "/ts_ms", "/ts_ns", "/ts_us"],
    },
    read(delivery) {
      if (isHeartbeat(delivery)) return ignored("a Debezium heartbeat");
      if (delivery.body === null) return ignored("a tombstone, which only lets Kafka compact its log");
      return readChange(delivery, delivery.body);
    },
  });
}

function readChange(delivery: RawDelivery, body: Uint8Array | string): readonly ReadItem[] {
  const decoded = typeof body === "string" ? body : decodeUtf8(body);
  const inner = decoded === undefined ? undefined : unwrapSchema(decoded);
  const document = readJson(inner ?? body);
  if (typeof document === "string") {
    return malformed(delivery, `The change event cannot be read: ${document}.`);
  }
  const op = document.text(["op"]);
  const connector = document.text(["source", "connector"]);
  if (op === undefined || connector === undefined) {
    const status = document.text(["status"]);
    if (document.raw(["event_count"]) !== undefined && (status === "BEGIN" || status === "END")) {
      return ignored("a Debezium transaction marker");
    }
    return refused(
      delivery,
      noId("op or source.connector of a Debezium change", undefined, fieldNames(document.value)),
    );
  }
  const names = ["name", "db", "schema", "table"].map((name) => document.text(["source", name]) ?? "");
  const producer = joinName([connector, ...names]);
  const inLog = logPosition(document, connector);
  // MySQL's incremental snapshots name no file, so their position is the same for every snapshot.
  const position = op === "r" && !inLog?.[0] ? (snapshotPosition(document, connector) ?? inLog) : inLog;
  if (position === undefined) {
    const text = `The change of connector ${showValue(connector)} has no position in its log that this release knows.`;
    return refused(delivery, fault("no-identity", text), { producer });
  }
  const key = keyText(delivery.key);
  const [after, before] = [document.raw(["after"]), document.raw(["before"])];
  // A delete has `after: null`. Releases before 0.4.0 took that for its row.
  const isKeylessDelete = key === undefined && after === "null" && before !== undefined;
  const idAt = (place: readonly string[], row = isKeylessDelete ? before : (after ?? before)): string =>
    joinNameWithin([...place, op, rowKey(key, row)], maxIdBytes);
  const time = Number(plain(document, ["source", "ts_ms"]));
  const items = readAs(delivery, why, {
    producer,
    id: idAt(position),
    payload: inner ?? body,
    key,
    type: `${names.filter((name) => name !== "").join(".")}:${op}`,
    time: time > 0 && time < 8.64e15 ? new Date(time) : undefined,
  });
  if (inLog !== undefined && (inLog !== position || isKeylessDelete) && items[0]?.kind === "message")
    withFormerIdentity(items[0].received, { id: idAt(inLog, after) });
  // Kafka gives null for a table without a primary key. Those changes never have a key, so their ids agree.
  return delivery.key === undefined ? noted(items, { warning: withoutKey }) : items;
}

const withoutKey =
  "A Debezium change came without its Kafka key, which is part of its id. If the same change also comes with its key, it is " +
  'applied twice. Export records with their keys: {"headers": {}, "key": "...", "value": "..."}.';

function logPosition(document: JsonDocument, connector: string): readonly string[] | undefined {
  if (!Object.hasOwn(positions, connector)) return undefined;
  const parts = positions[connector]!.map((field) => plain(document, ["source", field]));
  // With an empty position, all changes of a row would have one id.
  return parts.every((part) => part !== undefined) && parts.join("").trim() !== "" ? parts : undefined;
}

/** A snapshot reads rows from their table, not from the log. Each reading of a row is a message, known by its time. */
function snapshotPosition(document: JsonDocument, connector: string): readonly string[] | undefined {
  if (!Object.hasOwn(positions, connector)) return undefined;
  const time = [plain(document, ["source", "ts_ms"]), plain(document, ["ts_ms"])].find(
    (ms) => Number(ms) > 0,
  );
  return time === undefined ? undefined : ["snapshot", time];
}

/** Reads a string, or a number exactly as it is written, because a position may be over 2^53. */
function plain(document: JsonDocument, tokens: readonly string[]): string | undefined {
  const text = document.text(tokens);
  if (text !== undefined) return text;
  const raw = document.raw(tokens);
  return raw !== undefined && /^-?\d+$/.test(raw) ? raw : undefined;
}

/** The row's key, or else the row. It is part of the identity, because one statement may change many rows at the same position. */
function rowKey(key: string | undefined, row = ""): string {
  const text = key === undefined ? row : (unwrapSchema(key) ?? key);
  return canonicalJson(text) ?? text;
}
