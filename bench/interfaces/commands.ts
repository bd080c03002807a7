// Every command. A row's name leaves out the flags that only make the command run without questions.
import { runNode } from "./run-node.ts";
import type { Interface, Side } from "./side.ts";
import { withSchedule } from "./with-schedule.ts";

const main = "node_modules/transactional-inbox/dist/cli/main.js";
const withModule = "--module shop.mjs";
const why = "--why benchmark";
const decided = `${withModule} ${why}`;
const atMost = `${decided} --at-most 100000`;

/** Names one applied message fully. */
export const oneId = "applied-7 --consumer shop --producer web --tenant tenant-7";

const inbox = (line: string, { project, url }: Side, serves = false): ReturnType<typeof runNode> =>
  runNode([main, ...line.trim().split(" ")], { project, url, serves });

const reading = (line: string, flags = withModule): Interface => ({
  name: `inbox ${line}`,
  run: (side) => side.measure(() => inbox(`${line} ${flags}`, side)),
});
const preview = (line: string, flags = decided): Interface => reading(`${line} --dry-run`, flags);
const changing = (line: string, flags = decided): Interface => ({ ...reading(line, flags), once: true });

const newestSql = `
select handled_at as since from inbox.inbox_history
 where consumer = 'shop' and source = 'orders' order by handled_at desc offset 499 limit 1`;

/** A dry run handles each message, so the whole history would take longer than all other commands together. */
const replayNewest: Interface = {
  name: "inbox replay run --history --dry-run, the newest 500",
  async run(side) {
    const { rows } = await side.pool.query<{ since: Date }>(newestSql);
    const line = `replay run view.mjs --rebuild-as view --route orders --history --since ${rows[0]!.since.toISOString()}`;
    return preview(line).run(side);
  },
};

/** Moves one e-mail to quarantine, as after an attempt without an answer. */
const doubtSql = `
with effect as (
  update inbox.waiting set state = 'quarantined', due_at = null, last_code = 'destination-unclear', last_error = 'There was no answer.'
   where position = (select min(position) from inbox.waiting where queue = '>email' and state = 'scheduled')
  returning position, digest, queue
)
insert into inbox.attempt (position, digest, queue, outcome) select *, 'ambiguous' from effect returning position`;

const settleOne: Interface = {
  name: "inbox quarantine settle --arrived",
  once: true,
  async run(side) {
    const { position } = (await side.pool.query<{ position: string }>(doubtSql)).rows[0]!;
    await side.pool.query("select inbox.quarantine_effects(array[$1::bigint], '{doubt}', '{doubt}')", [
      position,
    ]);
    const { rows } = await side.pool.query<{ id: string }>("select max(id) as id from inbox.quarantine");
    return changing(`quarantine settle ${rows[0]!.id} --arrived`).run(side);
  },
};

/** Commands that leave the database as it is. */
export const readingCommands: readonly Interface[] = [
  reading("--help", ""),
  reading("migrate"),
  reading("status"),
  reading("doctor"),
  { name: "inbox console", run: (side) => side.measure(() => inbox("console shop.mjs", side, true)) },
  reading(`explain ${oneId}`),
  reading("explain applied-7"),
  reading("explain --key cart-7 --tenant tenant-7"),
  reading("waiting --consumer shop"),
  reading("waiting waiting-7"),
  reading("waiting --key cart-7"),
  reading("waiting --tenant tenant-7"),
  reading("waiting --consumer shop --text absent@example.org"),
  preview("waiting --give-up"),
  reading("history list"),
  reading("history list --message-id applied-7"),
  reading("history list --text absent@example.org --exhaustive"),
  preview("history apply --route orders"),
  preview("history resend --destination warehouse"),
  reading("quarantine list"),
  reading("quarantine list --groups"),
  reading("quarantine list --text absent"),
  reading("quarantine show 7"),
  reading("quarantine try 7"),
  preview("quarantine retry --all"),
  preview("cancel --destination email"),
  preview("cancel --destination email --tenant tenant-7"),
  withSchedule(preview("schedule end nightly")),
  replayNewest,
  reading("replay list"),
  reading("reconcile --file sent.txt --tenant tenant-7", "--consumer shop --producer web"),
  preview("rekey", `${why} --config keys.mjs`),
  reading("decisions"),
  reading("retention plan --broker-retention 4d", ""),
  preview("retention set 10d"),
  preview("retention retire", `${decided} --consumer shop`),
  preview("erase --tenant tenant-7"),
  preview("erase --text customer7@example.com"),
  reading("identify orders.ndjson", `${withModule} --route orders`),
  changing("certify shop.mjs", "--route orders --messages three-orders.ndjson"),
];

/** Commands that change a few rows, as many in the small database as in the large one. */
export const changingCommands: readonly Interface[] = [
  changing(`erase ${oneId}`, `${decided} --discard`),
  changing("erase --key cart-8", `${atMost} --discard`),
  changing("waiting --retry-now --key cart-21"),
  changing("waiting --give-up --key cart-41", atMost),
  changing("history resend --destination warehouse --key cart-6", atMost),
  changing("quarantine retry 5"),
  changing("quarantine discard 6"),
  settleOne,
  changing("quarantine repair 9 --payload order.json"),
  changing("quarantine purge --decided-before 1s"),
  changing("cancel --destination email --key cart-6", atMost),
  changing("pause --destination warehouse"),
  changing("resume --destination warehouse"),
  changing("replay run view.mjs --rebuild-as view --source orders.ndjson", `${atMost} --route orders`),
  preview("replay retire shop --successor view"),
  changing("retention clean", withModule),
  changing("run shop.mjs --source orders.ndjson", "--route imports"),
];

/** It sends as many effects as it can in its time. */
export const relayCommand: Interface = {
  name: "inbox relay --once, for each effect",
  once: true,
  run: (side) =>
    side.measure(async () => {
      const { cpuMs, output } = await inbox(`relay --once --time-limit 10s --json ${withModule}`, side);
      return { cpuMs, items: (JSON.parse(output.trim().split("\n").at(-1)!) as { sent: number }).sent };
    }),
};
