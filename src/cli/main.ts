#!/usr/bin/env node
import { processIo } from "./io.ts";
import { runProgram } from "./program.ts";
import { redactFor } from "./redact.ts";

// A reader that has seen enough (`inbox quarantine list | head`) closes the pipe. This is not a failure.
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") process.exit(0);
  throw error;
});

const args = process.argv.slice(2);
const io = processIo(redactFor(process.env));
process.exitCode = await runProgram(args, io);

// A slow reader gets all output, however long that takes.
if (process.stdout.writableLength > 0) await new Promise((done) => process.stdout.write("", done));

// A user's module may hold a timer or a connection. Work that a handler has left running gets more time.
const graceMs = args.includes("run") || args.includes("relay") ? 10_000 : 1_000;
setTimeout(() => {
  io.say("The command is done. It ends now, although your module still has a timer or a connection open.");
  process.stderr.write("", () => process.exit());
}, graceMs).unref();
