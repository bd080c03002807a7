import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import test from "node:test";
import type { Command } from "commander";
import { interfaces } from "../bench/interfaces/list.ts";
import { processIo } from "../src/cli/io.ts";
import { createProgram } from "../src/cli/program.ts";

const isMeasured = (start: string): boolean =>
  interfaces.some(({ name }) => `${name.replace("?", " ")} `.startsWith(`${start} `));

const commandsIn = (command: Command): string[] =>
  command.commands.length === 0
    ? [command.name()]
    : command.commands.flatMap(commandsIn).map((words) => `${command.name()} ${words}`);

test("the benchmark of all interfaces has every command", () => {
  const commands = commandsIn(createProgram(processIo((text) => text)));
  assert.ok(commands.includes("inbox quarantine list"));
  assert.deepEqual(
    commands.filter((command) => !isMeasured(command)),
    [],
  );
});

test("the benchmark of all interfaces has every page of the console", () => {
  const source = readFileSync(new URL("../src/console/console.ts", import.meta.url), "utf8");
  const table = /^const pages\b.*?^\};/ms.exec(source)![0];
  const pages = Array.from(table.matchAll(/^ {2}"?([\w-]*)"?[:,]/gm), ([, path]) => `GET /${path}`);
  assert.ok(pages.includes("GET /") && pages.includes("GET /give-up"));
  assert.deepEqual(
    pages.filter((page) => !isMeasured(page)),
    [],
  );
});
