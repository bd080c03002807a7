// A measured process, which makes its own payments at the times that the benchmark names.
import { randomInt, randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { accountCount } from "../turns/workloads.ts";
import type { Job, Played, Traffic } from "./job.ts";
import { startInbox, startPgBoss } from "./services.ts";

const job = JSON.parse(process.argv[2]!) as Job;
/** For each payment without a receipt, the function to call. */
const open = new Map<string, () => void>();
const start = job.library === undefined ? startPgBoss : startInbox;
const pay = await start(job, ({ payment }) => open.get(payment)?.());

/** Resolves with the milliseconds until the receipt. */
async function payOnce(): Promise<number> {
  const [id, beganAt] = [randomUUID(), performance.now()];
  const receipt = new Promise<void>((resolve) => open.set(id, resolve));
  await Promise.all([pay({ id, account: 1 + randomInt(accountCount), cents: 1 }), receipt]);
  open.delete(id);
  return performance.now() - beganAt;
}

async function play({ times }: Traffic): Promise<Played> {
  const before = process.cpuUsage();
  const delays = await Promise.all(times.map((ms) => sleep(ms).then(payOnce)));
  const { user, system } = process.cpuUsage(before);
  return { nodeUs: user + system, delays };
}

process.on("disconnect", () => process.exit(1));
process.on("message", (traffic: Traffic) => void play(traffic).then((played) => process.send!(played)));
process.send!({});
