import { InboxError } from "../errors.ts";
import { Permits } from "../util/permits.ts";
import { isUnattended, queueStatus } from "../store/queue/queue-status.ts";
import { routeTraffic } from "../store/queue/route-traffic.ts";
import type { SchemaStores } from "../store/many-schemas/schema-stores.ts";
import { within } from "../util/within.ts";
import { html, type Html } from "./html.ts";
import { bar, empty, frame, is } from "./page.ts";
import { allPauses, pauseTable } from "./pause-table.ts";
import { count, counted, duration, mostCounted } from "./show.ts";
import { table, type Row } from "./table.ts";
import { link, waitingIn, type Visit } from "./visit.ts";

const mostShown = 200;
const atATime = 4;
const answerMs = 2_000;

/** What a schema holds that someone may have to look at. `undefined` if it did not answer. */
interface Sight {
  readonly schema: string;
  readonly found?: {
    readonly failed: number;
    readonly waiting: number;
    readonly oldestMs: number | undefined;
    /** Whether something waits that no process works on. */
    readonly unattended: boolean;
    readonly isRefusing: boolean;
  };
}

/** All schemas, those that need attention first. */
export async function schemas(visit: Visit, stores: SchemaStores): Promise<string> {
  const part = visit.query.get("q")?.trim().toLowerCase() ?? "";
  const names = [stores.home.schema, ...(await stores.list())].filter((name) =>
    name.toLowerCase().includes(part),
  );
  const shown = names.slice(0, mostShown);
  const turns = new Permits(atATime);
  const sights = await Promise.all(shown.map((schema) => turns.with(() => lookAt(stores, schema))));
  const urgent = sights.filter((sight) => urgencyOf(sight) > 0).length;
  const heading =
    urgent === 0
      ? "Nothing needs a decision"
      : `${counted(urgent, "schema")} ${urgent === 1 ? "needs" : "need"} attention`;
  const left = names.length - shown.length;
  // A pause in the schema `inbox` holds for all of them.
  const pauses = allPauses(await visit.admin.consumers(), await visit.admin.pausedParts());
  return frame(visit, {
    title: "Schemas",
    search: html`<form role="search" action="${link(visit, "")}"><input type="search" name="q" aria-label="Part of a schema's name" placeholder="Part of a schema's name" maxlength="63" value="${part}"></form>`,
    body: html`<div class="title" data-live="title"><h1>${heading}</h1>
<p class="dim">${left > 0 && `These are the first ${mostShown} of ${count(names.length)}. Search for a part of the name to see others.`}</p></div>
<div data-live="pauses">${pauseTable(visit, pauses)}</div>
${table({
  kind: "even",
  heading: bar("Schemas"),
  columns: { Name: "", Failed: "n", Waiting: "n", "Oldest wait": "n", Now: "" },
  rows: sights.toSorted((a, b) => urgencyOf(b) - urgencyOf(a)).map((sight) => rowOf(visit, stores, sight)),
  none: empty("No schema has such a name.", ""),
})}`,
  });
}

async function lookAt(stores: SchemaStores, schema: string): Promise<Sight> {
  let sight: Sight = { schema };
  const look = async (): Promise<void> => {
    const queues = await queueStatus(stores.storeOf(schema), mostCounted + 1);
    const waits = queues.flatMap(({ oldestMs }) => oldestMs ?? []);
    // A refused request has no tenant.
    const traffic = schema === stores.home.schema ? await routeTraffic(stores.home) : [];
    sight = {
      schema,
      found: {
        failed: queues.reduce((sum, { quarantined }) => sum + quarantined, 0),
        waiting: queues.reduce((sum, queue) => sum + waitingIn(queue), 0),
        oldestMs: waits.length === 0 ? undefined : Math.max(...waits),
        isRefusing: traffic.some(({ refusing }) => refusing !== undefined),
        unattended: queues.some((queue) => isUnattended(queue) && waitingIn(queue) > 0),
      },
    };
  };
  try {
    await within(look(), answerMs);
  } catch (error) {
    // Everything else is the same for all schemas.
    if (error instanceof InboxError && error.code === "payload-key-missing") throw error;
  }
  return sight;
}

const urgencyOf = ({ found }: Sight): number =>
  found === undefined ? 3 : found.failed > 0 || found.isRefusing ? 2 : found.unattended ? 1 : 0;

function rowOf(visit: Visit, stores: SchemaStores, { schema, found }: Sight): Row {
  const isHome = schema === stores.home.schema;
  return {
    live: `schema ${schema}`,
    cells: [
      html`<a href="${link(visit, `schema/${schema}/`)}">${schema}</a>${isHome && html`<small>Messages without a schema</small>`}`,
      found === undefined ? "–" : count(found.failed, mostCounted),
      found === undefined ? "–" : count(found.waiting, mostCounted),
      duration(found?.oldestMs),
      stateOf(found),
    ],
  };
}

function stateOf(found: Sight["found"]): Html {
  if (found === undefined) return is("bad", "Does not answer");
  if (found.isRefusing) return is("bad", "A route refuses every request");
  if (found.failed > 0) return is("bad", "Needs a decision");
  if (found.unattended) return is("bad", "A consumer or relay is not running");
  return found.waiting > 0 ? is("wait", "Working") : is("good", "Fine");
}
