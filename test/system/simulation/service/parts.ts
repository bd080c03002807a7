import type { Inbox, Run, Source, Work } from "transactional-inbox";
import type { HttpReceiver } from "transactional-inbox/http";
import type { Relay } from "transactional-inbox/relay";
import { timing, type Start } from "../protocol.ts";
import type { Product } from "../release.ts";
import { handlerOf, type Application } from "./application.ts";
import { watched } from "./sources.ts";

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

/** A run for each queue, and workers for what is stored. */
export function runsOf(
  application: Application,
  { setup, retired }: Start,
  sources: Readonly<Record<string, Source>>,
  { inbox, archive }: { readonly inbox: Inbox; readonly archive: () => Inbox },
): Parts["runs"] {
  // Ids are deleted only as far as each source has reported its progress. The source of a killed process can be retired after four reports.
  const progress = { progressEveryMs: setup.forgets ? 250 : 1_500 };
  const options = { ...timing, ...(isCurrent(application.product) ? progress : {}) };
  const runs: Record<string, () => Run | Work> = {};
  for (const [way, source] of Object.entries(sources)) {
    runs[way] =
      way === "archive"
        ? () => archive().acceptFrom(source, timing)
        : () => inbox.run(watched(source), handlerOf(application, way), { ...options, mode: setup.mode });
  }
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
  // docs/upgrading.md: once there is a worker, no run takes what 4b8679f has stored without a source.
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

async function byHand(product: Product, { runs, receivers, relays }: Parts): Promise<Running> {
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

const troublesOf = (states: readonly (readonly [string, { readonly status: string }])[]): string[] =>
  states.filter(([, { status }]) => status !== "ok").map(([name, { status }]) => `${name} is ${status}`);

/** Whether it is newer than a35947f0. */
export const isCurrent = ({ core }: Product): boolean => "startService" in core;

/** In 4b8679f, a message has no source, and any run takes it. */
const hasSources = ({ core }: Product): boolean => "byType" in core;
