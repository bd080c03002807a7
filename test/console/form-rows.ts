// A row for each form of the console that changes something. The id of each item tells what happens to it beside the form.
import type { Page } from "playwright-core";
import type { Pausable } from "../../src/store/queue/part-pauses.ts";
import { bob, hourMs, type Scene } from "./form-scene.ts";

/** The new state of each item that changes, as `Scene.states` names it. `gone`: it no longer has one. */
export type Changes = Readonly<Record<string, string>>;

export interface FormRow {
  readonly name: string;
  /** The file in `src/console` that has the form. */
  readonly file: string;
  /** Creates the items, and resolves with the address at which the operator begins. */
  readonly arrange: (scene: Scene) => Promise<string>;
  /** What the operator does before filling the form in. */
  readonly prepare?: (page: Page, scene: Scene) => Promise<unknown>;
  /** The form's own name. */
  readonly heading: RegExp;
  /** What happens between the preview and the confirmation. */
  readonly meanwhile: (scene: Scene) => Promise<unknown>;
  readonly changes: Changes;
  /** The kind of its row in Decisions. Missing if it comes too late to decide anything. */
  readonly decision?: string;
  readonly result: RegExp;
  /** What the handler applies or the receiver gets after the confirmation. */
  readonly succeed: readonly string[];
  /** What happens after that, before the form is sent again. */
  readonly later: (scene: Scene) => Promise<unknown>;
  /** The form that Back shows if it loads the page anew, and what that changes. Missing if the page then has no form. */
  readonly anew?: { readonly heading: RegExp; readonly changes: Changes };
}

const each = (ids: readonly string[], state: string): Changes =>
  Object.fromEntries(ids.map((id) => [id, state]));
const unfold = (page: Page): Promise<void> => page.getByText(/^Discard.* instead$/).click();
const rejected = "handler-rejected";

function manyEntries(action: "retry" | "apply" | "discard", isSelection: boolean): FormRow {
  const code = action === "apply" ? "late" : rejected;
  const shown = ["stays", "stays too", "is discarded", "succeeds", "fails again"];
  const [verb, done, state] =
    action === "discard" ? ["Discard", "discarded", "discarded"] : ["Retry", "retried", "retried, ready"];
  // A late message that fails again has another cause.
  const left = ["arrives", "commits late", "arrives later", ...(action === "apply" ? [] : ["fails again"])];
  return {
    name: `${action} ${isSelection ? "selected entries" : "all entries of a problem"}`,
    file: "decide-panel.ts",
    async arrange(scene) {
      await scene.quarantineSlowly(code, "commits late");
      await scene.quarantine(code, ...shown, ...(isSelection ? ["not selected"] : []));
      return `/${isSelection ? "entries" : "problems"}?consumer=${scene.name}${isSelection ? `&code=${code}` : ""}`;
    },
    async prepare(page, scene) {
      if (isSelection) {
        for (const id of shown)
          await page.getByLabel(`Select entry ${await scene.entry(id)}`, { exact: true }).check();
        await page.getByRole("button", { name: "Decide on the selected" }).click();
        await page.getByRole("heading", { name: "Your selection" }).waitFor();
      }
      if (action === "discard") await unfold(page);
    },
    heading: new RegExp(`^${verb} all 5`),
    async meanwhile(scene) {
      await scene.commit();
      await scene.quarantine(code, "arrives");
      await scene.admin.decide("discard", await scene.entry("is discarded"), bob);
      scene.troubles.set("fails again", "rejected");
      for (const id of ["succeeds", "fails again"])
        await scene.admin.decide(action === "apply" ? "apply" : "retry", await scene.entry(id), bob);
      await scene.work();
    },
    changes: each(["stays", "stays too"], state),
    decision: action,
    result: new RegExp(`ann ${done} 2 messages`),
    succeed: action === "discard" ? [] : ["stays", "stays too"],
    later: (scene) => scene.quarantine(code, "arrives later"),
    ...(!isSelection && {
      anew: { heading: new RegExp(`^${verb} all ${left.length}`), changes: each(left, state) },
    }),
  };
}

function oneEntry(action: "retry" | "repair" | "discard"): FormRow {
  const done = { retry: "retried", repair: "repaired", discard: "discarded" }[action];
  return {
    name: `${action} one entry`,
    file: "entry.ts",
    async arrange(scene) {
      await scene.quarantine(rejected, "shown", "other");
      return `/entry/${await scene.entry("shown")}`;
    },
    async prepare(page) {
      if (action === "discard") return unfold(page);
      await page.getByText("Change its id").click();
      if (action === "repair")
        await page.getByLabel("Payload to retry with").fill('{"item":"mended","was":"shown"}');
    },
    heading: action === "discard" ? /^Discard/ : /^Retry/,
    async meanwhile(scene) {
      await scene.quarantine(rejected, "arrives");
      if (action === "retry") scene.troubles.set("shown", "rejected");
    },
    changes: { shown: action === "discard" ? done : `${done}, ready` },
    decision: action,
    result: new RegExp(`ann ${done} it`),
    // After a plain retry, the message fails again and gets a new entry.
    succeed: action === "repair" ? ["mended"] : [],
    later: (scene) => scene.quarantine(rejected, "arrives later"),
  };
}

const overtakenEntry: FormRow = {
  name: "discard an entry that a colleague has retried",
  file: "entry.ts",
  arrange: oneEntry("discard").arrange,
  prepare: unfold,
  heading: /^Discard/,
  async meanwhile(scene) {
    scene.troubles.set("shown", "rejected");
    await scene.admin.decide("retry", await scene.entry("shown"), bob);
    await scene.work();
  },
  changes: {},
  result: /Nothing was decided[^]*bob retried it/,
  succeed: [],
  later: (scene) => scene.quarantine(rejected, "arrives later"),
};

const promo = { type: "promo", delayMs: hourMs };
const effectNamed = ({ name }: Scene, id: string) => ({ destination: name, producer: name, id });

const cancelOne: FormRow = {
  name: "cancel one effect",
  file: "cancel-page.ts",
  async arrange(scene) {
    await scene.send(["shown", "other"], promo);
    return `/cancel?${new URLSearchParams(effectNamed(scene, "shown")).toString()}`;
  },
  heading: /^Cancel this effect/,
  meanwhile: (scene) => scene.send(["arrives"]),
  changes: { shown: "gone" },
  decision: "cancel",
  result: /Cancelled\s+It has not arrived/,
  succeed: ["arrives"],
  later: (scene) => scene.send(["arrives later"]),
};

const cancelMatching: FormRow = {
  name: "cancel all that match",
  file: "cancel-matching-page.ts",
  async arrange(scene) {
    scene.troubles.set("is retried", "rejected");
    await scene.send(["is retried"], { type: "promo" });
    await scene.work();
    await scene.sendSlowly("commits late", promo);
    await scene.send(["stays", "fails", "succeeds", "is cancelled", "is replaced"], promo);
    await scene.send(["stays too"], { type: "promo" });
    await scene.send(["other type"], { ...promo, type: "receipt" });
    scene.troubles.set("stays too", "fails").set("fails", "fails");
    return `/cancel-matching?destination=${scene.name}&type=promo`;
  },
  heading: /^Cancel 6 effects/,
  async meanwhile(scene) {
    await scene.commit();
    await scene.admin.cancel(effectNamed(scene, "is cancelled"), bob);
    await scene.replace("is replaced", { ...promo, json: { item: "is replaced", price: 5 } });
    for (const messageId of ["fails", "succeeds"])
      await scene.admin.retryNow({ destination: scene.name, messageId }, bob);
    await scene.work();
    await scene.send(["arrives"], { type: "promo" });
  },
  changes: each(["stays", "stays too", "fails"], "gone"),
  decision: "cancel",
  result: /Cancelled 3 of 6 effects/,
  succeed: ["arrives"],
  later: async (scene) => scene.admin.decide("retry", await scene.entry("is retried"), bob),
  anew: {
    heading: /^Cancel 3 effects/,
    changes: { "commits late": "gone", "is replaced": "gone", "is retried": "retried" },
  },
};

const giveUp: FormRow = {
  name: "give up on failed messages",
  file: "give-up-page.ts",
  async arrange(scene) {
    await scene.acceptFailing("stays", "fails again", "succeeds", "is given up");
    await scene.work();
    await scene.acceptFailing("fails late");
    return `/give-up?consumer=${scene.name}`;
  },
  heading: /^Quarantine 4 messages/,
  async meanwhile(scene) {
    const consumer = scene.name;
    await scene.admin.giveUp({ consumer, messageId: "is given up" }, bob, { atMost: 1 });
    scene.troubles.delete("succeeds");
    for (const messageId of ["succeeds", "fails again"])
      await scene.admin.retryNow({ consumer, messageId }, bob);
    await scene.work();
  },
  changes: each(["stays", "fails again"], "open"),
  decision: "give-up",
  result: /Quarantined 2 of 4 messages/,
  succeed: [],
  async later(scene) {
    await scene.admin.decide("retry", await scene.entry("stays"), bob);
    await scene.work();
  },
  anew: { heading: /^Quarantine 2 messages/, changes: each(["stays", "fails late"], "open") },
};

/** Sends the sent effects again, or sends those that have expired. */
function resend(hasExpired: boolean): FormRow {
  const more = hasExpired ? { lifetimeMs: 0 } : {};
  const options = { atMost: 1, ...(hasExpired && { renewForMs: hourMs }) };
  const byBob = (scene: Scene, messageId: string) =>
    scene.admin.resend({ destination: scene.name, messageId }, bob, options);
  const unseen = ["commits late", "arrives", "arrives later"];
  const again = hasExpired ? unseen : [...unseen, "stays", "stays too", "bob sent it", "bob queued it"];
  const heading = (count: number) =>
    new RegExp(hasExpired ? `^Send ${count} expired effects` : `^Resend ${count} effects`);
  return {
    name: hasExpired ? "send what expired" : "resend",
    file: "resend-page.ts",
    async arrange(scene) {
      await scene.sendSlowly("commits late", more);
      await scene.send(["stays", "stays too", "bob sent it", "bob queued it"], more);
      await scene.work();
      return `/resend?destination=${scene.name}${hasExpired ? "&renew=3d" : ""}`;
    },
    heading: heading(4),
    async meanwhile(scene) {
      await scene.commit();
      await scene.send(["arrives"], more);
      await byBob(scene, "bob sent it");
      await scene.work();
      await byBob(scene, "bob queued it");
    },
    changes: each(["stays", "stays too"], "ready"),
    decision: "resend",
    result: /Queued 2 of 4 effects/,
    succeed: ["bob queued it", "stays", "stays too"],
    async later(scene) {
      await scene.send(["arrives later"], more);
      await scene.work();
    },
    anew: { heading: heading(again.length), changes: each(again, "ready") },
  };
}

/** The form shows no items. It is about the destination, or about a tenant there. */
function tryNow(tenant: string | undefined): FormRow {
  const tried = (id: string): Changes => ({ destination: "gone", [id]: "ready" });
  async function backOff(scene: Scene, id: string): Promise<void> {
    scene.troubles.set(id, "busy");
    await scene.send([id], { tenant: "north" });
    await scene.work();
  }
  return {
    name: `try ${tenant === undefined ? "a destination" : "a tenant"} now`,
    file: "try-page.ts",
    async arrange(scene) {
      await scene.send(["delayed"], { tenant: "north", delayMs: hourMs });
      await backOff(scene, "failed");
      return `/try?destination=${scene.name}${tenant === undefined ? "" : `&tenant=${tenant}`}`;
    },
    heading: /^Try now/,
    async meanwhile(scene) {
      scene.troubles.clear();
      await scene.send(["arrives"], { tenant: "north" });
    },
    changes: tried("failed"),
    decision: "retry",
    result: /The relays were asked to try/,
    succeed: ["arrives", "failed"],
    later: (scene) => backOff(scene, "fails later"),
    anew: { heading: /^Try now/, changes: tried("fails later") },
  };
}

function pause(kind: "pause" | "resume", part: "consumer" | "route" | "destination"): FormRow {
  const named = ({ name }: Scene): Pausable =>
    ({
      consumer: { consumer: name },
      route: { consumer: name, route: "orders" },
      destination: { destination: name },
    })[part];
  const byBob = (scene: Scene, what: typeof kind) =>
    scene.admin[what](part === "consumer" ? scene.name : named(scene), bob);
  const form = {
    heading: kind === "pause" ? /^Pause/ : /^Resume/,
    changes: { [part]: kind === "pause" ? "paused" : "gone" },
  };
  const held = part === "destination" ? "effect" : "message";
  return {
    ...form,
    name: `${kind} a ${part}`,
    file: "pause-page.ts",
    async arrange(scene) {
      await scene.send(["first"]);
      await scene.work();
      if (kind === "resume") await byBob(scene, "pause");
      return `/pause?${new URLSearchParams(named(scene) as Record<string, string>).toString()}`;
    },
    async meanwhile(scene) {
      await scene.send(["effect"]);
      await scene.acceptFailing("message");
      scene.troubles.clear();
    },
    decision: part === "consumer" ? kind : `${kind}-${part}`,
    result: kind === "pause" ? /You paused/ : /You resumed/,
    succeed: ["effect", "message"].filter((id) => kind === "resume" || id !== held),
    later: (scene) => byBob(scene, kind === "pause" ? "resume" : "pause"),
    anew: form,
  };
}

const endSchedule: FormRow = {
  name: "end a schedule",
  file: "end-schedule-page.ts",
  async arrange(scene) {
    await scene.leaveSchedule("shown");
    return `/end-schedule?consumer=${scene.name}&route=shown`;
  },
  heading: /^End the schedule/,
  meanwhile: (scene) => scene.leaveSchedule("other"),
  changes: { shown: "gone" },
  decision: "end-schedule",
  result: /You ended the schedule/,
  succeed: [],
  later: (scene) => scene.leaveSchedule("later"),
};

export const rows: readonly FormRow[] = [
  ...(["retry", "apply", "discard"] as const).flatMap((action) => [
    manyEntries(action, false),
    manyEntries(action, true),
  ]),
  ...(["retry", "repair", "discard"] as const).map(oneEntry),
  overtakenEntry,
  cancelOne,
  cancelMatching,
  giveUp,
  resend(false),
  resend(true),
  tryNow(undefined),
  tryNow("north"),
  pause("pause", "consumer"),
  pause("pause", "destination"),
  pause("resume", "route"),
  endSchedule,
];
