// Whoever is on call. They know only what the commands and the doctor tell them.
import { setTimeout as sleep } from "node:timers/promises";
import { createAdmin, doctor, type Consumer, type Finding, type Route } from "transactional-inbox";
import { isAtLeast } from "../../../releases/releases.ts";
import { isOfTheStage } from "../oracle/exceptions.ts";
import { moduleFor, runCommand, type Ended } from "./commands.ts";
import type { Correction } from "./corrections.ts";
import { consumerOf, firstRelease } from "./service.ts";
import { payouts, settlePayouts } from "./settling.ts";
import { repeat } from "./traffic.ts";
import type { World } from "./world.ts";

type Admin = ReturnType<typeof createAdmin>;
type Found = Finding & { readonly schema: string };

/** The console runs until it is stopped, SQL ends with a semicolon, and words in capitals are left to the operator. */
const needsPerson = /inbox console|;$| [A-Z]{4,}\b/;

/** Splits a printed command into the words after `inbox`. */
const wordsOf = (command: string): string[] =>
  [...command.slice(command.indexOf("inbox ") + 6).matchAll(/(?:"[^"]*"|'[^']*'|[^\s"'])+/g)].map(([word]) =>
    word.replace(/"([^"]*)"|'([^']*)'/g, "$1$2"),
  );

export class Operator {
  readonly corrections: Correction[] = [];
  readonly #world: World;
  readonly #background: Promise<unknown>[] = [];
  /** Commands that have said that they did not finish. */
  readonly #unfinished: (() => readonly string[])[] = [];
  readonly #followed = new Set<string>();
  /** By the names of the consumer and the route, because a module from before a rename would mislead. */
  readonly #consumers = new Map<string, Consumer>();
  #former: Consumer | undefined;

  constructor(world: World) {
    this.#world = world;
  }

  async close(): Promise<void> {
    for (const consumer of this.#consumers.values()) await consumer.close();
    await this.#former?.close();
  }

  get consumer(): Consumer {
    const world = this.#world;
    const { name, route } = world.release;
    if (!this.#consumers.has(name + route))
      this.#consumers.set(name + route, consumerOf(world, name).with({ url: world.database.url }));
    return this.#consumers.get(name + route)!;
  }

  #store(schema: string) {
    return this.consumer.store(this.#world.has("many-schemas") ? schema : undefined);
  }

  /** The route through which a renamed consumer stores its ids under the former name. */
  get formerRoute(): Route {
    const world = this.#world;
    this.#former ??= consumerOf(world, firstRelease.name).with({ url: world.database.url });
    return this.#former.route("renamed");
  }

  async admin(schema: string): Promise<Admin> {
    return createAdmin({ store: await this.#store(schema) });
  }

  async inEachSchema<Row>(list: (admin: Admin) => Promise<readonly Row[]>): Promise<readonly Row[]> {
    const rows: Row[] = [];
    for (const schema of this.#world.schemas) rows.push(...(await list(await this.admin(schema))));
    return rows;
  }

  waiting() {
    return this.inEachSchema((admin) => admin.listWaiting({ limit: 999 }));
  }

  quarantined() {
    return this.inEachSchema((admin) => admin.listQuarantine({ limit: 999 }));
  }

  /** Call it before the operator or a sender's repeat takes letters out of quarantine. */
  async noteQuarantined(entries?: Awaited<ReturnType<Operator["quarantined"]>>): Promise<void> {
    for (const { messageId } of entries ?? (await this.quarantined()))
      if (messageId) this.#world.journal.quarantined.add(messageId);
  }

  async run(...words: readonly string[]): Promise<Ended> {
    const ended = await runCommand(this.#world, words);
    const command = words.slice(0, 2).filter((word) => /^[a-z]+$/.test(word));
    this.#world.journal.fact(`exit codes of inbox ${command.join(" ")}`, ended.code);
    return ended;
  }

  /** Runs a command that has no reason to fail. */
  async must(...words: readonly string[]): Promise<void> {
    const { code, output } = await this.run(...words);
    if (code !== 0)
      this.#world.oracle.fail("a command works", `inbox ${words.join(" ")} exits with ${code}: ${output}`);
  }

  /** Runs a command, and again later if it does not end with 0. */
  async untilDone(...words: readonly string[]): Promise<void> {
    if ((await this.run(...words)).code !== 0) this.later(() => words);
  }

  /** Runs a command until it ends with 0. */
  async insist(...words: readonly string[]): Promise<void> {
    await this.#world.oracle.eventually("a command works", 2_000, async () =>
      (await this.run(...words)).code === 0 ? [] : [`inbox ${words.join(" ")} does not end with 0`],
    );
  }

  later(words: () => readonly string[]): void {
    this.#unfinished.push(words);
  }

  inBackground(work: Promise<unknown>): void {
    work.catch(() => undefined);
    this.#background.push(work);
  }

  awaitBackground(): Promise<unknown> {
    return Promise.all(this.#background);
  }

  /** Runs the unfinished commands again. Resolves with those that are still unfinished. */
  async finishCommands(): Promise<readonly string[]> {
    for (const words of this.#unfinished.splice(0))
      if ((await this.run(...words())).code !== 0) this.later(words);
    return this.#unfinished.map((words) => `inbox ${words().slice(0, 2).join(" ")} does not end with 0`);
  }

  async findings(): Promise<readonly Found[]> {
    const found: Found[] = [];
    for (const schema of this.#world.schemas)
      for (const finding of await doctor(await this.#store(schema)))
        if (!isOfTheStage.finding(finding.code)) found.push({ ...finding, schema });
    this.#world.journal.note(
      `the doctor finds: ${found.map(({ code, problem }) => `${code}: ${problem}`).join(" ") || "nothing"}`,
    );
    return found;
  }

  /** Asks the doctor until the code or the advice of a finding fits. */
  async expectFinding(about: string, expected: RegExp): Promise<void> {
    await this.#world.oracle.eventually("the doctor names a problem", 2_000, async () => {
      const said = (await this.findings()).map(({ code, fix }) => `${code}: ${fix}`).join(" ");
      return expected.test(said) ? [] : [`about ${about}, it says: ${said || "nothing"}`];
    });
  }

  /** Does what a finding says. */
  async follow({ code, commands, schema }: Found): Promise<void> {
    const world = this.#world;
    world.journal.fact(`finding ${code}`, "reported");
    const inSchema = world.has("many-schemas") ? ["--schema", schema] : [];
    for (const command of commands.filter((one) => one.includes("inbox ") && !needsPerson.test(one))) {
      if (isOfTheStage.advice(world, command)) continue;
      if (command.includes("retention retire") && !command.includes("#")) {
        const open = [...(await this.waiting()), ...(await this.quarantined())];
        if (open.some(({ consumer }) => consumer?.startsWith(firstRelease.name))) continue;
        await world.fleet.stopFormer();
      }
      if (this.#followed.has(command) && !command.includes("replay run")) continue;
      this.#followed.add(command);
      const ended = await this.run(...wordsOf(command));
      if (ended.code !== 0 && ended.code !== 3)
        world.oracle.fail("a command works", `${command} exits with ${ended.code}: ${ended.output}`);
    }
    if (code === "quarantine-open") await this.#retryQuarantine(schema, inSchema);
    if (code === "sender-must-retry" || code === "requests-turned-away")
      await repeat(world, world.journal.letters);
    if (code.endsWith("-stopped") && world.fleet.worker === "nothing") {
      world.fleet.worker = "service";
      await world.fleet.deploy({});
    }
  }

  async #retryQuarantine(schema: string, inSchema: readonly string[]): Promise<void> {
    const world = this.#world;
    if (world.has("settle")) await settlePayouts(world);
    const all = await (await this.admin(schema)).listQuarantine({ limit: 999 });
    const entries = all.filter(({ destination }) => destination !== payouts);
    await this.noteQuarantined(entries);
    for (const name of new Set([firstRelease.name, world.release.name])) {
      const ids = entries
        .filter(({ consumer }) => (consumer ?? world.release.name).startsWith(name))
        .map(({ id }) => id);
      const options = ["--why", "mended", "--module", moduleFor(world, "consumerFor", name), ...inSchema];
      // The receiver recognizes a copy at any time, so a late retry is safe.
      if (isAtLeast(world.job.version, "0.14.0")) options.push("--not-arrived");
      if (ids.length > 0) await this.run("quarantine", "retry", ...ids, ...options);
    }
  }

  /** Sets the database's clock forward, in place of a wait. */
  async letPass(minutes: number): Promise<void> {
    await this.#world.database.clock.jump(minutes * 60_000);
    this.#world.journal.note(`${minutes} minutes pass`);
    await sleep(500);
  }
}
