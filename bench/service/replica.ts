// One process of the service. It tells its port when it has started, and answers each message with the receipts sent since the last, and its CPU time.
import pg from "pg";
import { delayed } from "../delayed.ts";
import { startByHand } from "./by-hand.ts";
import { startDeclared } from "./declared.ts";
import type { Plan } from "./plan.ts";

const plan = JSON.parse(process.argv[2]!) as Plan;
const pool = new pg.Pool({ connectionString: await delayed(plan), max: 10 });
const receipts: string[] = [];
const start = plan.side === "by hand" ? startByHand : startDeclared;
const port = await start({
  pool,
  transactions: plan.transactions,
  history: plan.side === "with history" ? "30d" : undefined,
  queue: plan.queue,
  send: ({ payment }) => void receipts.push(payment),
});
process.once("disconnect", () => process.exit());
process.on("message", () => process.send!({ receipts: receipts.splice(0), cpu: process.cpuUsage() }));
process.send!({ port });
