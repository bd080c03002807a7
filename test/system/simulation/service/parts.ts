import type {
  Inbox,
  InboxOptions,
  Logger,
  MessageInput,
  Processed,
  Run,
  Source,
  Work,
} from "transactional-inbox";
import type { HttpReceiver } from "transactional-inbox/http";
import type { Relay } from "transactional-inbox/relay";
import { timing, type Start } from "../protocol.ts";
import type { Product } from "../release.ts";
import { handlerOf, storeOf, type Application } from "./application.ts";
import { watched, type SourceOf } from "./sources.ts";

/** What both ways to write the service are made of. */
export interface Materials {
  readonly start: Start;
  readonly application: Application;
  readonly pool: unknown;
  readonly orm: unknown;
  readonly options: Omit<InboxOptions, "store" | "consumer"> & { readonly logger: Logger };
  /** The source of each queue, by its way. */
  readonly sources: Readonly<Record<string, Source>>;
  readonly sourceOf: SourceOf;
}

/** A service that has started. */
export interface Served extends Running {
  readonly accept: (message: MessageInput) => Promise<Processed<unknown>>;
  readonly call: (message: MessageInput) => Promise<Processed<unknown>>;
}

/** The run of the archive, if there is one. It is another consumer. */
export function archiveOf({ start, application, pool, options, sources }: Materials): Parts["runs"] {
  const { product } = application;
  const source = sources["archive"];
  if (source === undefined) return {};
  const inbox = { store: storeOf(product, pool, start), consumer: "archive", logger: options.logger };
  return { archive: () => product.core.createInbox(inbox).acceptFrom(source, timing) };
}

/** What a process runs, before any of it is started. */
export interface Parts {
  readonly runs: Readonly<Record<string, () => Run | Work>>;
  readonly receivers: Readonly<Record<string, HttpReceiver>>;
  readonly relays: readonly Relay[];
}

/** The parts after their start. */
export interface Running {
  readonly fetch: (request: Request) => Promise<Response>;
  /** Names the parts whose health is not `ok`. */
  readonly troubles: () => Promise<string[]>;
  readonly finished: Promise<unknown>;
}

/** Ids are deleted only as far as each source has reported its progress. The source of a killed process can be retired after four reports. */
export const progressOf = ({ forgets }: Start["setup"]): { readonly progressEveryMs: number } => ({
  progressEveryMs: forgets ? 250 : 1_500,
});

/** A run for each queue, and workers for what is stored. */
export function runsOf(materials: Materials, inbox: Inbox): Parts["runs"] {
  const { application, sources } = materials;
  const { setup, retired } = materials.start;
  const options = { ...timing, ...(isCurrent(application.product) ? progressOf(setup) : {}) };
  const runs: Record<string, () => Run | Work> = { ...archiveOf(materials) };
  for (const [way, source] of Object.entries(sources))
    runs[way] ??= () =>
      inbox.run(watched(source), handlerOf(application, way), { ...options, mode: setup.mode });
  if (retired.length > 0)
    runs["retired"] = () =>
      inbox.work(handlerOf(application, "orders"), {
        ...timing,
        sources: [...retired],
        format: sources["orders"]?.format,
      });
  if (setup.ways.includes("accept") && hasSources(application.product))
    runs["accept"] = () => inbox.work(handlerOf(application, "accept"), { ...timing, sources: ["accept"] });
  if (setup.ways.includes("call"))
    runs["call"] = () => inbox.work(handlerOf(application, "call"), { ...timing, sources: ["call"] });
  // docs/operations/upgrading.md: once there is a worker, no run takes what 4b8679f has stored without a source.
  const hasWorker = setup.ways.some((way) => way === "accept" || way === "http") || "retired" in runs;
  if (setup.from === "4b8679f" && hasWorker && hasSources(application.product))
    runs["former"] = () => inbox.work(handlerOf(application, "orders"), { ...timing, sources: [""] });
  return runs;
}

/** Starts the parts, and stops them on SIGTERM. */
export function startParts(product: Product, { setup }: Start, parts: Parts): Promise<Running> {
  return setup.startService && isCurrent(product) ? asService(product, parts) : byHand(product, parts);
}

async function asService({ core }: Product, parts: Parts): Promise<Running> {
  const { fetch, finished, health } = await core.startService(parts);
  return { fetch, finished, troubles: async () => troublesOf(Object.entries((await health()).runs)) };
}

/** Starts the parts without `startService`. */
export async function byHand(product: Product, { runs, receivers, relays }: Parts): Promise<Running> {
  const running = Object.entries(runs).map(([name, run]) => [name, run()] as const);
  const receiver = receivers["/http"];
  if (receiver !== undefined && hasSources(product)) running.push(["/http", receiver.work(timing)]);
  const stopped = new Promise((resolve) => process.once("SIGTERM", resolve)).then(() =>
    Promise.all([...running.map(([, one]) => one), ...relays].map((one) => one.stop())),
  );
  for (const relay of relays) await relay.start();
  return {
    fetch: (request) => receiver!(request),
    troubles: async () =>
      troublesOf(await Promise.all(running.map(async ([name, one]) => [name, await one.health()] as const))),
    finished: Promise.all([stopped, ...running.map(([, one]) => one.finished)]),
  };
}

/** Names the parts whose health is not `ok`. */
export const troublesOf = (states: readonly (readonly [string, { readonly status: string }])[]): string[] =>
  states.filter(([, { status }]) => status !== "ok").map(([name, { status }]) => `${name} is ${status}`);

/** Whether it is newer than a35947f0. */
export const isCurrent = ({ core }: Product): boolean => "startService" in core;

/** In 4b8679f, a message has no source, and any run takes it. */
const hasSources = ({ core }: Product): boolean => "byType" in core;
