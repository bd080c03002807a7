// Starts a built service with V8's code cache. Compiling it would take most of a process's short life.
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { Script } from "node:vm";

const { program, setup } = JSON.parse(process.argv[2]);
const cache = `${program}.cache`;
const cachedData = existsSync(cache) ? readFileSync(cache) : undefined;
const script = new Script(readFileSync(program, "latin1"), { filename: program, cachedData });

// The first process with each pair of clients adds what it has compiled after some work.
const marker = `${program}.${setup.client}.${setup.broker}`;
setTimeout(() => {
  if (existsSync(marker)) return;
  writeFileSync(marker, "");
  writeFileSync(`${cache}.${process.pid}`, script.createCachedData());
  renameSync(`${cache}.${process.pid}`, cache);
}, 3_000).unref();

script.runInThisContext()(createRequire(import.meta.url));
