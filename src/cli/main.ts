#!/usr/bin/env node
import { processIo } from "./io.ts";
import { handlesMessages, runProgram } from "./program.ts";
import { redactFor } from "./output/redact.ts";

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

// A user's module may hold a timer or a connection. It cannot be told from work that a handler has left running, which must end by itself.
setTimeout(() => {
  const open = "The command is done, but your module still has a timer or a connection open.";
  if (handlesMessages(args, io))
    return io.say(`${open} The process ends when these have ended. Call unref() on a timer that never does.`);
  io.say(`${open} The process ends now.`);
  process.stderr.write("", () => process.exit());
}, 1_000).unref();
