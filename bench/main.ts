// The benchmarks of single features, which run the inbox in this process.
import { parseArgs } from "node:util";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    quick: { type: "boolean", default: false },
    json: { type: "boolean", default: false },
    only: { type: "string" },
  },
});
const { quick, json, only } = values;
const [name] = positionals;

if (name === "reconcile") {
  const { benchReconcile } = await import("./reconcile.ts");
  await benchReconcile({ json, messages: quick ? 100_000 : 1_000_000, only });
} else if (name === "tenants") {
  const { benchTenants } = await import("./tenants/main.ts");
  await benchTenants({ quick });
} else if (name === "resend") {
  const { benchResend } = await import("./resend.ts");
  await benchResend({ rows: quick ? 2_000 : 20_000 });
} else if (name === "delayed") {
  const { benchDelayed } = await import("./delayed/main.ts");
  await benchDelayed({ quick });
} else if (name === "schedules") {
  const { benchSchedules } = await import("./schedules/main.ts");
  await benchSchedules({ quick });
} else if (name === "pages") {
  const { benchPages } = await import("./pages.ts");
  const prismaClient = process.env["PRISMA_CLIENT"]!;
  await benchPages({ rounds: quick ? 1 : 5, vendorMs: quick ? 500 : 5_000, prismaClient });
} else if (name === "id-size") {
  const { benchIdSize } = await import("./bytes.ts");
  await benchIdSize(quick ? 5_000 : 100_000);
} else {
  process.stderr.write(
    `There is no benchmark "${name}". Choose from after-crash, delayed, id-size, idle, interfaces, ordinary, pages, reconcile, recovery, resend, schedules, tenants and waits, ` +
      "or choose a workload with --only.\n",
  );
  process.exitCode = 2;
}
