// Judges a case by what a user can see. The rules that need only the journal and the bookings are in history.ts.
import { setTimeout as sleep } from "node:timers/promises";
import { markerOf, unreachable } from "../world/journal.ts";
import type { World } from "../world/world.ts";
import { exceptions } from "./exceptions.ts";
import { isDone, rules, type Breach } from "./history.ts";
import type { Failure, PromiseName } from "./promises.ts";

/** How long something that must happen may stand still. The longest of the product's own waits is half as long. */
const patienceMs = 60_000;
const answerSeconds = 40;

export class Oracle {
  readonly failures: Failure[] = [];
  /** The markers of which an erasure has said that they are gone. */
  readonly erased = new Set<string>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  fail(promise: PromiseName, detail: string, about?: Breach["about"]): void {
    const world = this.#world;
    const all = about === undefined ? [] : "letter" in about ? [about] : world.journal.deliveriesOf(about);
    const deliveries = all.filter(({ answer }) => answer !== unreachable);
    const exception = exceptions.find(
      (one) => one.promises.includes(promise) && one.applies(world, deliveries),
    );
    world.journal.note(`${exception ? "allowed" : "FAILED"}: ${promise}: ${detail}`);
    if (exception === undefined) this.failures.push({ promise, detail });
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
    for (const delivery of journal.deliveries) {
      while (!delivery.answer && journal.seconds < delivery.seconds + answerSeconds) await sleep(100);
      if (!delivery.answer)
        return this.fail(
          "requests do not pile up",
          `${delivery.letter.id} has waited for ${answerSeconds} seconds`,
        );
    }
  }

  /** Searches the tables and the log for what must not be there. */
  async checkMarkers(): Promise<void> {
    const { database, schemas, journal } = this.#world;
    for (const marker of [...this.erased]) {
      const tables = await database.tablesWith(marker, schemas);
      if (tables.length > 0 && this.erased.has(marker))
        this.fail("an erasure leaves nothing", `${marker} is in ${tables.join(", ")}`);
    }
    if (!this.#world.has("payload-keys")) return;
    const places = [
      ...(await database.tablesWith(markerOf(), schemas)),
      ...journal.log.filter((line) => line.includes(markerOf())),
    ];
    if (places.length > 0) this.fail("nothing is in the clear", `a marker is in: ${places[0]}`);
  }

  /** A route that keeps nothing has answered a paused or failing database's webhooks with 503. */
  async checkTurnedAway(): Promise<void> {
    const { journal, operator, way, isHttp } = this.#world;
    const hasNotRun = (request: unknown): boolean => !journal.runs.some((run) => run.request === request);
    const turnedAway = journal.deliveries.filter(
      ({ answer, request }) => answer?.status === "503" && hasNotRun(request),
    );
    const isCause = this.#world.has("pause-consumer", "pause-route", "read-only-database", "silent-database");
    if (!isHttp || way.keeps !== "nothing" || !isCause || turnedAway.length === 0) return;
    await this.eventually("what is turned away is seen", 1_000, async () => {
      const routes = await operator.inEachSchema((admin) => admin.routes());
      return routes.some(({ refused }) => Object.keys(refused).length > 0)
        ? []
        : [`the route counts none of ${turnedAway.length} answers of 503`];
    });
  }

  /** The letter that keeps failing has waited for many minutes. */
  async checkStuckIsNamed(): Promise<void> {
    const { operator, fleet } = this.#world;
    const rows = [...(await operator.waiting()), ...(await operator.quarantined())];
    if (!rows.some(({ messageId }) => messageId === "stubborn")) return;
    const codes = ["keeps-failing", "consumer-failing", "quarantine-open", "sender-must-retry"];
    await operator.expectFinding(
      "a letter that keeps failing",
      fleet.worker === "nothing" ? [...codes, "consumer-stopped"] : codes,
    );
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
      if (isQuarantined) journal.fact("in quarantine after the repeats", letter.trait);
      if (
        world.way.keeps === "copy" &&
        isQuarantined &&
        taken === deliveries[1] &&
        taken?.phase === "repeats"
      )
        this.fail(
          "a repeat runs the handler",
          `the first repeat of ${letter.id} got ${taken.answer?.status}, and it is in quarantine`,
          letter,
        );
      if (world.isHttp && world.fleet.worker === "nothing" && isWaiting && taken)
        this.fail(
          "an answer is true",
          `${letter.id} got ${taken.answer?.status}, and nothing will apply it`,
          letter,
        );
    }
  }

  /** Connections and statements may grow with the deliveries, and with the time for which processes poll. */
  checkCost(): void {
    const { journal, database } = this.#world;
    const { connections, roundTrips } = database.line;
    const {
      deliveries: { length },
      seconds,
    } = journal;
    const cost = `${connections} connections and ${roundTrips} round trips for ${length} deliveries in ${seconds.toFixed(0)} s`;
    journal.note(`cost: ${cost}`);
    // In an outage, each try may need a new connection.
    const perDelivery = this.#world.has("locked-schema", "read-only-database", "silent-database") ? 3 : 0;
    if (connections > 100 + perDelivery * length + seconds || roundTrips > 50 * length + 400 * seconds)
      this.fail("the cost grows with the messages", cost);
  }

  async checkHistory(): Promise<void> {
    const world = this.#world;
    const bookings = await world.database.bookings();
    for (const rule of rules)
      for (const { promise, detail, about } of rule(world, bookings)) this.fail(promise, detail, about);
    for (const { name, ids } of world.operator.corrections) {
      const left = ids.filter((id) => !bookings.some((one) => one.by === name && one.id === id));
      world.journal.fact(`letters that the correction "${name}" left out`, left.length);
    }
    const missing = world.journal.letters.filter((letter) => !isDone(world, bookings, letter));
    world.journal.fact("letters that were never booked", missing.length === 0 ? "none" : "some");
  }
}
