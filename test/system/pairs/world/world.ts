import type { Case, Name } from "../cases.ts";
import { isAtLeast } from "../../../releases/releases.ts";
import type { Feature } from "../lists/entry.ts";
import { features, type Driver, type Host } from "../lists/features.ts";
import type { Handler } from "../lists/handlers.ts";
import { troubles } from "../lists/troubles.ts";
import type { Way } from "../lists/ways.ts";
import { Oracle } from "../oracle/oracle.ts";
import { Database, schemasOf } from "./database.ts";
import { Fleet } from "./fleet.ts";
import type { Gate } from "./gate.ts";
import { Journal } from "./journal.ts";
import { Operator } from "./operator.ts";
import { firstRelease, type Release } from "./service.ts";
import { Services } from "./services.ts";

/** One case with one build of the product. */
export interface Job {
  /** Also the name of its database. */
  readonly id: string;
  readonly names: Case;
  /** The version of the product. */
  readonly version: string;
  readonly server: string;
  readonly template: string;
  /** The built player. The modules of the commands are written beside it. */
  readonly bundle: string;
}

/** The cases that this process is playing, for the modules that their commands load. */
export const worlds = new Map<string, World>();

/** All that belongs to one case. */
export class World {
  readonly job: Job;
  readonly features: readonly Feature[];
  readonly way: Way;
  readonly handler: Handler;
  readonly driver: Driver;
  readonly host: Host;
  /** The last one has the messages. */
  readonly schemas: readonly string[];
  readonly journal = new Journal();
  readonly database: Database;
  readonly fleet: Fleet;
  readonly operator = new Operator(this);
  readonly oracle = new Oracle(this);
  /** The deliveries that have no answer yet. */
  readonly inFlight = new Set<Promise<unknown>>();
  /** Only a case with `backlog` has a gate. */
  readonly gates: { handler?: Gate; destination?: Gate } = {};
  /** Only a case with a trouble makes them fail. */
  readonly services = new Services();
  release: Release = firstRelease;
  /** The ids of the payload keys that exist, the current one first. Only the event `rekey` uses them. */
  keyIds: readonly string[] = ["k1"];
  isServiceDown = false;
  /** The payload that the handler has sent to quarantine. */
  faultyPayload = "";
  /** The command of a repair that has not worked yet. */
  openRepair: readonly string[] | undefined;
  isDestinationDown = false;
  /** How often the destination must still fail, even if the other event holds the effects back until it is up again. */
  failuresDue = 0;
  /** Whether the cause is gone for which some letters keep failing. */
  isMended = false;

  constructor(job: Job) {
    const chosen = <T>(group: object): T =>
      (group as Record<string, T>)[job.names.find((name) => name in group)!]!;
    this.job = job;
    this.features = Object.values(features).map((group) => chosen<Feature>(group));
    this.way = chosen<Way>(features.way);
    this.handler = chosen<Handler>(features.handler);
    this.driver = chosen<Driver>(features.driver);
    this.host = chosen<Host>(features.host);
    this.schemas = schemasOf(this.has("many-schemas"));
    this.database = new Database(job.server, job.id);
    this.fleet = new Fleet(this);
  }

  get isHttp(): boolean {
    return this.way.route?.webhook !== undefined;
  }

  /** Whether the caller acts on the answer, so that a letter is applied now or never. */
  get isRequest(): boolean {
    return this.has("keep-nothing") || (this.has("idempotency-key") && isAtLeast(this.job.version, "0.14.0"));
  }

  get hasTroubles(): boolean {
    return this.job.names.some((name) => name in troubles);
  }

  /** Whether letters are stored, and nothing applies them. */
  get onlyStores(): boolean {
    return this.has("accept") && this.fleet.worker === "nothing";
  }

  /** Whether the case has one of these features or events. */
  has(...names: readonly Name[]): boolean {
    return names.some((name) => this.job.names.includes(name));
  }
}
