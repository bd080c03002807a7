// Each column that can hold text or bytes. columns.test.ts fails if one is missing here, and checks with a running service
// what is erased and encrypted. It does not check `hiddenBy`.

/** What protects a column that can hold users' text. */
export interface Protection {
  /**
   * `with its message`: `inbox erase` clears it in each row of the message and of its effects. `if it matches`: an erasure by text or key
   * clears it if it quotes that text. Otherwise the reason why it stays.
   */
  readonly erased: "with its message" | "if it matches" | { readonly stays: string };
  /** Whether `payloadKeys` encrypts it. */
  readonly encrypted: boolean;
  /** The option that hides parts of it from operators. */
  readonly hiddenBy: "redact" | "redactHeaders" | "nothing";
}

const payload: Protection = { erased: "with its message", encrypted: true, hiddenBy: "redact" };
const headers: Protection = { erased: "with its message", encrypted: true, hiddenBy: "redactHeaders" };
/** An error or an answer, which may quote a payload. */
const quote: Protection = { erased: "with its message", encrypted: true, hiddenBy: "nothing" };
/** Lists, filters and the order of a key need these in the clear. */
const label: Protection = { erased: "with its message", encrypted: false, hiddenBy: "nothing" };
const mention: Protection = { erased: "if it matches", encrypted: false, hiddenBy: "nothing" };
const stays = (why: string): Protection => ({ ...label, erased: { stays: why } });

const id = stays("Without it, a repeat would be applied again.");
const identity = { tenant: id, producer: id, message_id: id };
const decider = stays("It records who decided what. An erasure counts the reasons that quote its text.");
const unsent = stays("The effect is not sent yet. An erasure names it, and waits until it is.");
const heldKey = stays("A relay has yet to release the key. An erasure counts such keys.");

/** The columns that can hold text from a message, an effect, an error or an operator, by table. */
export const usersText: Readonly<Record<string, Readonly<Record<string, Protection>>>> = {
  attempt: { ...identity, error: quote, result: quote },
  cancellation: { tenant: id, message_key: heldKey, cancelled_by: decider },
  decision: { decided_by: decider, reason: decider, subject: mention },
  // With payloadKeys, effects are never bundled.
  effect_bundle: {
    tenants: unsent,
    producers: unsent,
    ids: unsent,
    keys: unsent,
    types: unsent,
    times: unsent,
    headers: unsent,
    payloads: unsent,
  },
  entity: { tenant: id, entity: stays("Without it, an older version would be applied again.") },
  // A new column here must also be cleared in keep_history.sql, twice.
  inbox_history: {
    ended_by: decider,
    ...identity,
    message_key: label,
    message_type: label,
    message_time: label,
    headers,
    payload,
  },
  message: identity,
  message_closed: identity,
  parked_key: { tenant: id, message_key: mention },
  producer_slots: { producer: id },
  result_route: { producer: id },
  quarantine: {
    ...identity,
    message_key: label,
    message_type: label,
    raw_identity: label,
    error: quote,
    error_shape: quote,
    original_headers: headers,
    original_payload: payload,
    repaired_headers: headers,
    repaired_payload: payload,
  },
  rate: { tenant: id },
  replay: { decided_by: decider, reason: decider, error: { ...mention, encrypted: true } },
  response: { headers: quote, body: quote },
  retention: { producer: id },
  source: { usual_ids: stays("It only counts the copies of each producer.") },
  tally: { producer: id },
  waiting: {
    ...identity,
    message_key: label,
    message_type: label,
    message_time: stays("A discarded message keeps its time."),
    headers,
    payload,
    last_error: quote,
  },
  worker: { report: quote },
};

const ledger = "consumer fingerprint_mode handler_version fingerprint origin";

/** The other columns. They hold names from the program or the broker, the inbox's own words, hashes or counts. */
export const ownText: Readonly<Record<string, string>> = {
  attempt: "queue outcome handler_version code source key_forms",
  bookmark: "consumer source position",
  breaker: "queue name state",
  cancellation: "queue",
  confirmation: "result",
  decided_entry:
    "queue status code fingerprint fingerprint_mode repaired_fingerprint repaired_mode delivery_fingerprint",
  decision: "kind queue",
  declared_route: "consumer source route applied producer secret_headers scrubbed_headers",
  effect: "fingerprint",
  effect_bundle: "queue",
  entity: "consumer",
  former_name: "consumer former",
  housekeeping: "task last_error problems",
  inbox_history: "outcome consumer source handler_version fingerprint_mode fingerprint payload_key_id",
  ledger_stretch: "consumer",
  log: "consumer log settled_digest history stamp",
  log_owner: "consumer log cluster incarnation",
  message: ledger,
  message_closed: ledger,
  migration: "name oldest_release",
  parked_key: "queue",
  producer_slots: "queue",
  quarantine:
    "status queue fingerprint fingerprint_mode code error_group handler_version repaired_fingerprint repaired_mode " +
    "original_key_id repaired_key_id delivery_fingerprint",
  rate: "queue",
  replay: "policy consumer of_consumer source effects handler_version ended counts command",
  replay_memory: "consumer",
  replayed: "fingerprint fingerprint_mode",
  response: "consumer payload_key_id",
  result_route: "queue consumer source",
  retention: "consumer",
  route: "consumer source",
  route_identity: "consumer name identity former",
  route_tally: "consumer source outcome",
  schedule: "consumer name route cron time_zone missed queue periods served_date",
  schema_pattern: "consumer pattern",
  slot: "queue wanted_for",
  source: "consumer source history copy_name route",
  stretch: "table_name",
  tally: "consumer outcome",
  timeline: "server",
  timer: "suffix request calls",
  unsorted_queue: "queue",
  waiting: "queue state payload_key_id fingerprint_mode fingerprint last_code source overtaken_as",
  worker: "queue source release failing_routes process",
};
