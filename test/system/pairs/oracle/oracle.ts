// Judges a case by what a user can see. The rules that need only the journal and the bookings are in history.ts.
import { setTimeout as sleep } from "node:timers/promises";
import { tickProducer } from "../../later/schedules.ts";
import { visitProducer } from "../../later/timers.ts";
import { maxDelayMs } from "../lists/entry.ts";
import { credential } from "../lists/ways.ts";
import { readWithKey, readWithoutKey } from "../world/decrypt.ts";
import { markerOf, unreachable, type Letter } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import { exceptions } from "./exceptions.ts";
import { isDone, rules, type Breach } from "./history.ts";
import type { Failure, PromiseName } from "./promises.ts";
import { deadLettersSql, type EntryWithLetter } from "../../../support/dead-letters.ts";
import { checkSentHistory } from "./sent-history.ts";

/** How long something that must happen may stand still. The longest of the product's own waits is half as long. */
const patienceMs = 60_000;
/** How long a worker may leave a letter that is due. */
const idleMs = 20_000;
const answerSeconds = 40;

export class Oracle {
  readonly failures: Failure[] = [];
  /** The markers of which an erasure has said that they are gone. */
  readonly erased = new Set<string>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  fail(promise: PromiseName, detail: string, about?: Breach["about"], passers?: Breach["passers"]): void {
    const isAllowed = this.#isAllowed(promise, about, passers);
    this.#world.journal.note(`${isAllowed ? "allowed" : "FAILED"}: ${promise}: ${detail}`);
    if (!isAllowed) this.failures.push({ promise, detail });
  }

  #isAllowed(promise: PromiseName, about: Breach["about"], passers: Breach["passers"] = []): boolean {
    const world = this.#world;
    const all = about === undefined ? [] : "letter" in about ? [about] : world.journal.deliveriesOf(about);
    const deliveries = all.filter(({ answer }) => answer !== unreachable);
    const letter = all[0]?.letter;
    return exceptions.some(
      (one) =>
        letter && one.promises.includes(promise) && one.applies?.(world, { letter, deliveries, passers }),
    );
  }

  /** Asks until nothing is left. It fails if no answer has been new for a long time, and in many rounds. */
  async eventually(
    promise: PromiseName,
    everyMs: number,
    whatIsLeft: () => Promise<readonly string[]>,
  ): Promise<boolean> {
    const seen = new Set<string>();
    for (let waitedMs = 0; ; waitedMs += everyMs) {
      const left = (await whatIsLeft()).join("; ");
      if (left === "") return true;
      if (!seen.has(left)) waitedMs = 0;
      seen.add(left);
      if (waitedMs >= patienceMs) return (this.fail(promise, left), false);
      await sleep(everyMs);
    }
  }

  /** Waits for the answers to all deliveries. */
  async awaitAnswers(): Promise<void> {
    const { inFlight } = this.#world;
    await this.eventually("each delivery is answered", 100, async () =>
      inFlight.size > 0 ? [`${inFlight.size} have no answer`] : [],
    );
  }

  /** While the database is silent, a request or a call must fail in about `handlerTimeoutMs`. A broker can wait. */
  async awaitRefusals(): Promise<void> {
    const { journal } = this.#world;
    if (this.#world.has("source")) return sleep(10_000);
    const failed = this.failures.length;
    for (const delivery of journal.deliveries)
      for (let limit = answerSeconds; !delivery.answer && this.failures.length === failed; await sleep(100)) {
        if (journal.seconds < delivery.seconds + limit) continue;
        this.fail(
          "requests do not pile up",
          `${delivery.letter.id} has waited for ${limit} seconds`,
          delivery,
        );
        limit += answerSeconds;
      }
  }

  /** The ids of the letters that were acknowledged or kept, and are not applied, in quarantine, or parked behind a letter there. */
  async #stillOwed(letters: readonly Letter[]): Promise<readonly string[]> {
    const world = this.#world;
    const [bookings, quarantined] = [await world.database.bookings(), await world.operator.quarantined()];
    const isKept = (one: Letter): boolean =>
      world.isHttp && world.way.keeps !== "nothing" && world.journal.runsOf(one).length > 0;
    return letters
      .filter((one) => isKept(one) || world.journal.deliveriesOf(one).some(({ answer }) => answer?.isTaken))
      .filter(
        (one) =>
          !isDone(world, bookings, one) &&
          !quarantined.some(({ messageId, key }) =>
            world.way.parksKeys ? key === one.key : messageId === one.id,
          ),
      )
      .map(({ id }) => id);
  }

  /** Webhooks that work are applied while others of their key keep failing. */
  async awaitGoodLetters(series: readonly Letter[]): Promise<void> {
    if (!this.#world.isHttp || this.#world.fleet.worker === "nothing") return;
    const good = series.filter(({ type }) => type === "paid");
    await this.eventually("letters that work are not held up", 500, () => this.#stillOwed(good));
  }

  /** A partial failure is over. A service applies what it has acknowledged or kept within `retry.maxDelayMs`, without an operator. */
  async checkContinues(): Promise<void> {
    const { journal, operator, fleet } = this.#world;
    const series = journal.letters.filter(({ trait }) => trait === "series");
    if (fleet.worker !== "service" || series.length === 0) return;
    await operator.letPass(maxDelayMs / 60_000);
    let left = await this.#stillOwed(series);
    for (let waitedMs = 0; left.length > 0 && waitedMs < idleMs; waitedMs += 500) {
      await sleep(500);
      const { length } = left;
      left = await this.#stillOwed(series);
      if (left.length < length) waitedMs = 0;
    }
    for (const letter of series.filter(({ id }) => left.includes(id)))
      this.fail("stored letters continue in time", `these still wait: ${left.join(" ")}`, letter);
  }

  /** The tables that have the text in some row. */
  async tablesWith(marker: string, read = readWithKey, exceptWaiting?: string): Promise<readonly string[]> {
    const tables = await this.#world.database.dump(this.#world.schemas, exceptWaiting);
    return tables.filter(({ text }) => read(text).includes(marker)).map(({ table }) => table);
  }

  /** Nothing has gone wrong yet, unless something is stored that no process will take. */
  async checkSilence(): Promise<void> {
    const { operator, fleet } = this.#world;
    if (fleet.worker === "nothing" && (await operator.waiting()).length > 0) return;
    for (const { code, problem } of await operator.findings())
      this.fail("the doctor is silent if all is well", `${code}: ${problem}`);
  }

  /** Searches the tables and the log for what must not be there. */
  async checkMarkers(): Promise<void> {
    const { journal } = this.#world;
    for (const marker of [...this.erased]) {
      // The letter that asks for an erasure has the marker too, and waits until its handler's transaction commits.
      const tables = await this.tablesWith(marker, readWithKey, "erase");
      if (tables.length > 0 && this.erased.has(marker))
        this.fail("an erasure leaves nothing", `${marker} is in ${tables.join(", ")}`);
    }
    if (!this.#world.has("payload-keys")) return;
    const places = [
      ...(await this.tablesWith(markerOf(), readWithoutKey)),
      ...journal.log.filter((line) => line.includes(markerOf())),
    ];
    if (places.length > 0) this.fail("nothing is in the clear", `a marker is in: ${places[0]}`);
  }

  /** Searches for what a route must not keep of its requests. */
  async checkStored(): Promise<void> {
    const { journal, operator, isHttp } = this.#world;
    if (!isHttp) return;
    const [place] = [
      ...(await this.tablesWith(credential)),
      ...journal.log.filter((line) => line.includes(credential)),
    ];
    if (place !== undefined) this.fail("no credential is stored", `it is in: ${place}`);
    if (!this.#world.isRequest) return;
    const rows = [...(await operator.waiting()), ...(await operator.quarantined())];
    const isOwn = (producer = ""): boolean =>
      producer.startsWith(">") || [tickProducer, visitProducer].includes(producer);
    for (const { consumer, producer, messageId } of rows)
      if (consumer?.includes("#") === false && !isOwn(producer))
        this.fail("a request is not stored", `${messageId} is stored for ${consumer}`);
  }

  /** A route that keeps nothing has answered a paused or failing database's webhooks with 503. */
  async checkTurnedAway(): Promise<void> {
    const { journal, operator, way, isHttp } = this.#world;
    const hasNotRun = (request: unknown): boolean => !journal.runs.some((run) => run.request === request);
    const turnedAway = journal.deliveries.filter(
      (one) =>
        one.answer?.status === "503" &&
        hasNotRun(one.request) &&
        !this.#isAllowed("what is turned away is seen", one),
    );
    const isCause = this.#world.has("pause-consumer", "pause-route", "read-only-database", "silent-database");
    if (!isHttp || way.keeps !== "nothing" || !isCause || turnedAway.length === 0) return;
    await this.eventually("what is turned away is seen", 1_000, async () => {
      const routes = await operator.inEachSchema((admin) => admin.routes());
      return routes.some(({ refused }) => "paused" in refused || "database-unavailable" in refused)
        ? []
        : [`the route counts none of ${turnedAway.length} answers of 503`];
    });
  }

  /** The letter that keeps failing has waited for many minutes. */
  async checkStuckIsNamed(): Promise<void> {
    const { operator, fleet } = this.#world;
    const rows = [...(await operator.waiting()), ...(await operator.quarantined())];
    if (!rows.some(({ messageId }) => messageId === "stubborn")) return;
    const codes = "keeps-failing|consumer-failing|quarantine-open|sender-must-retry";
    const expected = new RegExp(fleet.worker === "nothing" ? `${codes}|consumer-stopped` : codes);
    await operator.expectFinding("a letter that keeps failing", expected);
  }

  /** The senders have repeated their letters to a handler that works. No operator has decided anything yet. */
  async checkRepeats(): Promise<void> {
    const world = this.#world;
    const { journal, operator, database } = world;
    const waiting = (await operator.waiting()).filter(({ consumer }) => consumer?.includes("#") === false);
    const quarantined = (await operator.quarantined()).filter(
      ({ consumer }) => consumer?.includes("#") === false,
    );
    const bookings = await database.bookings();
    for (const letter of journal.letters.filter((one) => !isDone(world, bookings, one))) {
      const deliveries = journal.deliveriesOf(letter);
      const isQuarantined = quarantined.some(({ messageId }) => messageId === letter.id);
      const isWaiting = waiting.some(({ messageId }) => messageId === letter.id);
      const taken = deliveries.find(({ answer }) => answer?.isTaken);
      if (
        world.way.keeps === "copy" &&
        isQuarantined &&
        !isWaiting &&
        taken === deliveries[1] &&
        taken?.phase === "repeats"
      )
        this.fail(
          "a repeat runs the handler",
          `the first repeat of ${letter.id} got ${taken.answer?.status}, and it is in quarantine`,
          letter,
        );
      // The faulty letter was in quarantine when it got its answer.
      if (world.isHttp && world.fleet.worker === "nothing" && isWaiting && taken && letter.trait !== "faulty")
        this.fail(
          "an answer is true",
          `${letter.id} got ${taken.answer?.status}, and nothing will apply it`,
          letter,
        );
    }
  }

  async #checkDeadLetters(): Promise<void> {
    const { database, schemas } = this.#world;
    const sql = schemas.map((schema) => deadLettersSql(schema, "shop")).join(" union all ");
    for (const { id, hasLetter } of await database.rows<EntryWithLetter>(sql))
      if (!hasLetter) this.fail("each entry has its dead letter", id);
  }

  async checkHistory(): Promise<void> {
    const bookings = await this.#world.database.bookings();
    for (const rule of rules)
      for (const { promise, detail, about, passers } of rule(this.#world, bookings))
        this.fail(promise, detail, about, passers);
    if (this.#world.has("sent-history", "resend")) await checkSentHistory(this.#world);
    if (this.#world.has("dead-letters", "letter-headers")) await this.#checkDeadLetters();
    if (!this.#world.has("history")) return;
    for (const schema of this.#world.schemas) {
      const twice = `select message_id as id from ${schema}.inbox_history group by consumer, source, message_id, fingerprint having count(*) > 1`;
      for (const { id } of await this.#world.database.rows<{ id: string }>(twice))
        this.fail("the history has each event once", id);
    }
  }
}
