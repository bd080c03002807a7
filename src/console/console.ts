// The public face of `transactional-inbox/console`.
import { Refusal } from "../webhooks/answer/problem.ts";
import { readBody } from "../webhooks/read/read-body.ts";
import { definitionOf, isConsumer, openPartsOf, type Consumer } from "../consumer/define-consumer.ts";
import { EntryRoutes } from "../consumer/entry-route.ts";
import type { OpenConsumer } from "../consumer/open-consumer.ts";
import { invalidOption, InboxError } from "../errors.ts";
import {
  anything,
  aText,
  checkOptions,
  mustBe,
  required,
  type OptionRules,
} from "../util/options/option-rules.ts";
import { withoutConsumer } from "../message/hidden.ts";
import { createLog, type Log, type Logger } from "../observe/log.ts";
import { createAdmin } from "../operate/admin.ts";
import { createRedaction, refuseStrayLists } from "../operate/redact.ts";
import { checkStore } from "../store/check-store.ts";
import { queueStatus } from "../store/queue/queue-status.ts";
import { databaseTime } from "../store/replay/find-records.ts";
import { isSchemaStores, type SchemaStores } from "../store/many-schemas/schema-stores.ts";
import type { Store } from "../store/store.ts";
import { isOwnForm, operatorOf, type Who } from "./access.ts";
import { cancelMatchingPage, decideCancelMatching } from "./cancel-matching-page.ts";
import { cancelPage, decideCancel } from "./cancel-page.ts";
import { consumerPage } from "./consumer-page.ts";
import { decideCounted } from "./decide-many.ts";
import { decisions } from "./decisions.ts";
import { decideEndSchedule, endSchedulePage } from "./end-schedule-page.ts";
import { entries } from "./entries.ts";
import { decideEntry } from "./decide-entry.ts";
import { entry } from "./entry.ts";
import { decideGiveUp, giveUpPage } from "./give-up-page.ts";
import { history } from "./history.ts";
import { message } from "./message.ts";
import { once, resultPage, type FormAnswer } from "./once.ts";
import { overview } from "./overview.ts";
import { documentOf, notice, type Page } from "./page.ts";
import { problems } from "./problems.ts";
import { retention } from "./retention.ts";
import { scheduled } from "./scheduled.ts";
import { search } from "./search.ts";
import { schemas } from "./schemas.ts";
import { script } from "./script.ts";
import { mostCounted } from "./show.ts";
import { style } from "./style.ts";
import { tenantPage } from "./tenant-page.ts";
import { decideTry, tryPage } from "./try-page.ts";
import { readTypedQuery } from "./typed-query.ts";
import type { Operator, Visit } from "./visit.ts";
import { waiting } from "./waiting.ts";
import { decidePause, pausePage } from "./pause-page.ts";
import { keyPage } from "./key-page.ts";
import { decideResend, resendPage } from "./resend-page.ts";

export interface ConsoleOptions {
  /** A consumer's store shows only that consumer's payloads, and `postgres(pool)` shows none. With many schemas, the console begins with a list of them. */
  readonly store: Store | SchemaStores;
  /** Who sends a request, as your application knows it: a name, and `read` or `decide`. Return nothing for everyone else. */
  readonly who: Who;
  /** The path under which you mount the console, such as `/ops/inbox`. Default: the root. */
  readonly basePath?: string | undefined;
  /** The name of your system, shown at the top. */
  readonly title?: string | undefined;
  /** Takes what the console logs. Default: warnings and errors go to stderr. */
  readonly logger?: Logger | undefined;
}

/** The options of a console for a declared consumer. */
export interface ConsumerConsoleOptions extends Omit<ConsoleOptions, "store"> {
  /** The result of `defineConsumer`, instead of `store`. Dry runs and repairs use the route of each entry. */
  readonly consumer: Consumer;
}

const rules: OptionRules<ConsoleOptions & ConsumerConsoleOptions> = {
  store: anything,
  consumer: anything,
  who: required(mustBe("a function that says who sends a request", (who) => typeof who === "function")),
  basePath: mustBe(
    "a path such as /ops/inbox",
    (path) => typeof path === "string" && /^(?:\/[\w.~-]+)*$/.test(path),
  ),
  title: aText,
  logger: anything,
};

/** Edited payloads come back with the form, and each byte can take three characters. */
const bodyLimits = { maxBodyBytes: 4_000_000, bodyTimeoutMs: 30_000 };

const safety = {
  "content-security-policy":
    "default-src 'none'; style-src 'self'; script-src 'self'; connect-src 'self'; img-src data:; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  "x-content-type-options": "nosniff",
  "referrer-policy": "same-origin",
};

const pages: Readonly<Record<string, (visit: Visit) => Page | Promise<Page | string>>> = {
  "": overview,
  consumer: consumerPage,
  problems,
  entries,
  search,
  message,
  waiting,
  history,
  key: keyPage,
  tenant: tenantPage,
  resend: resendPage,
  scheduled,
  cancel: cancelPage,
  "cancel-matching": cancelMatchingPage,
  "give-up": giveUpPage,
  pause: pausePage,
  "end-schedule": endSchedulePage,
  try: tryPage,
  retention,
  decisions,
};

const actions: Readonly<Record<string, (visit: Visit, form: URLSearchParams) => Promise<FormAnswer>>> = {
  problems: decideCounted,
  entries: decideCounted,
  resend: decideResend,
  cancel: decideCancel,
  "cancel-matching": decideCancelMatching,
  "give-up": decideGiveUp,
  pause: decidePause,
  "end-schedule": decideEndSchedule,
  try: decideTry,
};

/**
 * Pages on which people see how the inbox is doing, and decide about what could not be processed. Mount it in any framework that has
 * standard requests, or with `toNodeListener`. It holds no state, so you may also create one for each request. Throws `invalid-option`.
 *
 * @remarks
 * Without a framework, use `createServer(toNodeListener(pages))`. If `who` returns `undefined`, the request gets 401.
 *
 * A form acts only on the items that its preview has shown, and only once. Of a very large set that has changed since, it may
 * leave some, and says so. If the console stops halfway through a decision about many entries, your running service
 * finishes it. To resend tens of thousands of effects, use the command, because a proxy may give
 * up on the page.
 *
 * The console asks before it counts more than 5,000 messages or effects, also for a preview, or searches more than 200,000 ids. It searches
 * the history for at most five seconds, and waiting effects for two seconds at a time. The preview of a cancellation stops after ten
 * seconds, and then shows the command to use.
 */
export function inboxConsole(
  options: ConsoleOptions | ConsumerConsoleOptions,
): (request: Request) => Promise<Response> {
  refuseStrayLists("inboxConsole", { ...options });
  checkOptions<Partial<ConsoleOptions & ConsumerConsoleOptions>>("", options, rules);
  if (!("consumer" in options)) return consoleOfAll(options, undefined);
  const { consumer, ...rest } = options;
  if (!isConsumer(consumer) || "store" in rest)
    throw invalidOption("Pass either store or consumer (the result of defineConsumer).");
  const { logger, payloadKeys } = definitionOf(consumer);
  const log = createLog(rest.logger ?? logger, payloadKeys !== undefined);
  return async (request) => {
    try {
      // At each request, because the consumer may have been closed in between.
      const parts = await openPartsOf(consumer);
      return await consoleOfAll({ ...rest, store: parts.store }, { parts, log })(request);
    } catch (error) {
      return failure(log, error);
    }
  };
}

/** A declared consumer, and the log of its console. */
interface Declared {
  readonly parts: OpenConsumer;
  readonly log: Log;
}

function consoleOfAll(
  options: ConsoleOptions,
  declared: Declared | undefined,
): (request: Request) => Promise<Response> {
  const { store: stores, basePath = "", title = "" } = options;
  if (!isSchemaStores(stores)) return consoleOf(options, stores, { declared });
  const list = consoleOf(options, stores.home, { stores, declared });
  return async (request) => {
    const path = new URL(request.url).pathname.slice(basePath.length);
    const schema = /^\/schema\/(\w{1,63})(?:\/|$)/.exec(path)?.[1];
    // If the database is away, the schema's own console says so.
    const exists = async (name: string): Promise<boolean> =>
      name === stores.home.schema || (await stores.has(name).catch(() => true));
    if (schema === undefined || !(await exists(schema))) return list(request);
    const own = {
      ...options,
      basePath: `${basePath}/schema/${schema}`,
      title: title === "" ? schema : `${title} · ${schema}`,
    };
    return consoleOf(own, stores.storeOf(schema), { schemasPath: `${basePath}/`, declared })(request);
  };
}

interface Place {
  readonly stores?: SchemaStores;
  readonly schemasPath?: string;
  readonly declared: Declared | undefined;
}

/** The console of one schema. With `stores`, its first page lists all schemas. */
function consoleOf(
  options: ConsoleOptions,
  given: Store,
  { stores, schemasPath, declared }: Place,
): (request: Request) => Promise<Response> {
  checkStore(given);
  const store = { ...given, hidden: given.hidden ?? withoutConsumer };
  const { who, basePath = "", title = "" } = options;
  const routes = declared && new EntryRoutes(declared.parts, store);
  const admin = createAdmin({ store });
  const redaction = createRedaction(store.hidden);
  const log = declared?.log ?? createLog(options.logger, store.sealer.seals);
  const ofAllVisits = { store, admin, redaction, routes, title, basePath, schemasPath };

  async function visitOf(request: Request, path: string, me: Operator): Promise<Visit> {
    const query = new URL(request.url).searchParams;
    const now = await databaseTime(store);
    const queues = await queueStatus(store, mostCounted + 1);
    return { ...ofAllVisits, me, path, query, now, queues };
  }

  async function answer(request: Request, path: string): Promise<Response> {
    const me = await operatorOf(request, who);
    if (me === undefined)
      return text(401, "Sign in to your application first. This console does not know you.");
    const posted = request.method === "POST";
    if (posted && !isOwnForm(request)) return text(403, "Nothing happened: another site sent this form.");
    if (posted && me.may !== "decide")
      return text(403, "Nothing happened: you can read here, but not decide.");
    const form = posted ? new URLSearchParams((await readBody(request, bodyLimits)).toString()) : undefined;
    const visit = await visitOf(request, path, me);
    if (stores !== undefined && path === "") return shown(await schemas(visit, stores));
    const result = await pageOf(visit, form).catch(asNotice);
    if (typeof result === "string")
      return new Response(null, { status: 303, headers: { ...safety, location: result } });
    return shown(documentOf(visit, result), result.status);
  }

  return async (request) => {
    const { pathname } = new URL(request.url);
    if (pathname !== basePath && !pathname.startsWith(`${basePath}/`))
      return text(404, `This console is at ${basePath}/. Mount it there, or change basePath.`);
    if (!["GET", "HEAD", "POST"].includes(request.method)) return text(405, "Use GET or POST.");
    const path = pathname.slice(basePath.length + 1);
    if (path === "style.css") return asset(style, "text/css");
    if (path === "script.js") return asset(script, "text/javascript");
    try {
      return await answer(request, path);
    } catch (error) {
      if (error instanceof Refusal) return text(error.problem.status, `Nothing happened. ${error.message}`);
      return failure(log, error);
    }
  };
}

function failure(log: Log, error: unknown): Response {
  log.failed("console", "The console could not show a page", error, "error");
  const away = error instanceof InboxError && error.retryable;
  // Without details, because anyone can send a request for which `who` fails.
  return text(away ? 503 : 500, "This page cannot be shown now. The log of the console says why.");
}

/** What someone asked for and cannot have is no failure of the console. */
function asNotice(error: unknown): Page {
  if (error instanceof InboxError && error.code === "payload-key-missing")
    return notice(503, "This console lacks a payload key", error.message);
  if (error instanceof InboxError && !error.retryable)
    return notice(400, "This is not possible", error.message);
  throw error;
}

/** A page, or the address of the next one. */
async function pageOf(visit: Visit, form: URLSearchParams | undefined): Promise<Page | string> {
  const { path } = visit;
  await readTypedQuery(visit);
  if (form === undefined && visit.query.has("result")) return resultPage(visit);
  const id = /^entry\/(\d{1,19})$/.exec(path)?.[1];
  if (id !== undefined)
    return form === undefined ? entry(visit, id) : once(visit, form, () => decideEntry(visit, id, form));
  if (form !== undefined && Object.hasOwn(actions, path))
    return once(visit, form, () => actions[path]!(visit, form));
  const page = Object.hasOwn(pages, path) && form === undefined ? pages[path] : undefined;
  return page === undefined
    ? notice(404, "There is no such page", "The links above lead to all of them.")
    : page(visit);
}

const response = (body: string, type: string, { status = 200, cache = "no-store" }): Response =>
  new Response(body, {
    status,
    headers: { ...safety, "content-type": `${type}; charset=utf-8`, "cache-control": cache },
  });

const shown = (document: string, status = 200): Response => response(document, "text/html", { status });
const text = (status: number, body: string): Response => response(`${body}\n`, "text/plain", { status });
const asset = (body: string, type: string): Response =>
  response(body, type, { cache: "private, max-age=600" });
