// Every measured process imports this first. It writes its CPU time in ms to file descriptor 3, where the first line counts.
import { writeSync } from "node:fs";

function report(): void {
  const { user, system } = process.cpuUsage();
  writeSync(3, `${(user + system) / 1_000}\n`);
}

// A service emits "started", so that its stop is left out.
for (const event of ["started", "exit"]) process.once(event, report);
