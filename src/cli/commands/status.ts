import type { Command } from "commander";
import { forecast } from "../../doctor/growth.ts";
import { needsAttention as retentionNeedsAttention } from "../../operate/retention/retention-status.ts";
import { ledgerGrowth } from "../../store/doctor/ledger-growth.ts";
import { storageSize } from "../../store/storage-size.ts";
import { recentActivity } from "../../store/tally.ts";
import { storeCommand, withStoreInTime, type Opened, type StoreOptions } from "../command.ts";
import { exitCodes, UsageError } from "../exit-codes.ts";
import type { Io } from "../io.ts";
import { showLive } from "../output/live-page.ts";
import { withLockNotice } from "../database/lock-notice.ts";
import { isHeldUp, notesOf, pageOf, type Status } from "../output/status-page.ts";

interface Options extends StoreOptions {
  readonly watch?: true;
}

const notes = `
The report shows:
  - the backlog of each consumer, destination (->) and route
  - what each route accepted and refused in the last 24 hours
  - the last and the next tick of each schedule, in UTC
  - what the consumers did in the last five minutes
  - how far each source has been processed
  - how long ids are kept, and how much disk space the tables use

"oldest" is how long the oldest message has waited. "ignored" appears if a route
has ignored messages. "at the broker" is a source's backlog, as last measured by
the running processes.

The number beside "running" counts the routes of all processes. A source is
"starting", "progressing" or "stalled". Processes ask Kafka, RabbitMQ, NATS and
SQS for the backlog every 15 seconds. For RabbitMQ and SQS, it includes the
unacknowledged messages of only one process. With many schemas, look in the
schema "inbox". With --json, the field is "backlog".

Exit code 3 means one of the following. Run "inbox doctor" for advice.
  - A consumer or route is failing, or a route is refusing all requests.
  - Something is paused, needs a decision, or has been stuck for a minute.
  - A schedule's tick is overdue.
  - Something is preventing expired ids from being deleted.`;

/** `inbox status`: one page of numbers. */
export const statusCommand = (io: Io): Command =>
  storeCommand("status", "show backlogs, recent activity and running processes", notes)
    .option("--watch", "refresh every two seconds, until Ctrl-C")
    .action((options: Options) =>
      withStoreInTime(io, options, async (opened) => {
        if (options.watch && options.json) throw new UsageError("Use either --watch or --json.");
        if (options.watch && io.manySchemas)
          throw new UsageError(
            "--watch shows one schema. To watch several, use: npx --no-install inbox console",
          );
        const read = (): Promise<Status> => withLockNotice(io, opened.store, () => readStatus(opened));
        if (options.watch)
          return showLive(io, async () => {
            const status = await read();
            return [pageOf(status), notesOf(status).join("\n")].filter((part) => part !== "").join("\n\n");
          });
        const status = await read();
        const { queues, ...others } = status;
        const page = pageOf(status);
        if (options.json) for (const row of [...queues, others]) io.print(JSON.stringify(row));
        else if (page !== "") io.print(page);
        for (const line of notesOf(status)) io.say(line);
        if (
          queues.some(({ quarantined }) => quarantined > 0) ||
          others.stuck.length > 0 ||
          others.pausedParts.length > 0 ||
          others.consumers.some(isHeldUp) ||
          others.routes.some(({ refusing, turnedAway }) => (refusing ?? turnedAway) !== undefined) ||
          retentionNeedsAttention(others.retention)
        )
          io.end(exitCodes.foundSomething);
      }),
    );

async function readStatus({ admin, store }: Opened): Promise<Status> {
  const retention = await admin.retention();
  return {
    queues: await admin.status(),
    consumers: await admin.consumers(),
    routes: await admin.routes(),
    schedules: await admin.schedules(),
    pausedParts: await admin.pausedParts(),
    stuck: await admin.stuck(),
    activity: await recentActivity(store),
    retention,
    storage: await storageSize(store),
    forecast: forecast(await ledgerGrowth(store), retention.windows),
  };
}
