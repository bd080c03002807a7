import { setTimeout as sleep } from "node:timers/promises";
import { seededRandom } from "../../../examples/demo/random.ts";
import { checkHistory } from "./check/kept-history.ts";
import { checkOwnRoutes } from "./check/own-routes.ts";
import { checkSafety } from "./check/safety.ts";
import { checkDeadLetters } from "./check/dead-letters.ts";
import { checkSentHistory, sentHistory } from "./check/sent-history.ts";
import { viewOf } from "./check/view.ts";
import type { Plan } from "./history.ts";
import { destinationNames } from "./protocol.ts";
import { keepsHistory } from "./setup.ts";
import type { Stage } from "./stage.ts";
import { saveStandstill } from "./standstill.ts";
import type { Journal } from "./world/journal.ts";
import { checkLater } from "./world/later.ts";
import { decide } from "./world/operator.ts";
import { setPause } from "./world/pause.ts";
import { decidePayouts } from "./world/payouts.ts";
import { sendOfOneKey, sendSound } from "./world/producer.ts";
import { remembered } from "./world/remembered.ts";
import { leftOver, settle, waitingIds } from "./world/settle.ts";
import { actions, setBroken } from "./world/steps.ts";
import { deploy } from "./world/upgrade.ts";
import { GaveUp, World } from "./world/world.ts";

/** In a database that was given, histories with tenants take turns, because each needs the schema `inbox`. */
let withTenants: Promise<unknown> = Promise.resolve();

/** Plays a history, ends all faults, and checks the promises. The journal has those that were broken. */
export function simulate(plan: Plan, stage: Stage): Promise<Journal> {
  if (plan.setup.tenants.length === 0 || stage.server !== undefined) return playAndCheck(plan, stage);
  const result = withTenants.then(() => playAndCheck(plan, stage));
  withTenants = result.catch(() => undefined);
  return result;
}

async function playAndCheck(plan: Plan, stage: Stage): Promise<Journal> {
  const world = new World(plan, stage);
  const { journal } = world;
  try {
    await play(world).catch(async (error: unknown) => {
      if (!(error instanceof GaveUp))
        journal.violate("no operation fails", (error as Error).stack ?? String(error));
      // An operation that times out stands still too. The processes still run here, and hold their locks.
      const path = await saveStandstill(
        `${plan.seed}-${world.name}`,
        stage.databaseUrl,
        world.database.schemas,
      );
      journal.note(`the tables, sessions and locks are saved in ${path}`);
    });
    await world.halt();
    // The commit of a killed process may still take a message out of the queue, so the queue is read first.
    const waiting = await waitingIds(world);
    const before = keepsHistory(plan.setup) && (await remembered(world));
    const sentBefore = plan.setup.sentHistory === true && (await sentHistory(world));
    const evidence = { ...(await viewOf(world)), waiting };
    checkSafety(evidence);
    if (plan.setup.deadLetters === true) await checkDeadLetters(world);
    if (sentBefore) checkSentHistory(evidence, sentBefore, await sentHistory(world));
    if (before) checkHistory(evidence, { before, after: await remembered(world) });
  } catch (error) {
    journal.violate("the result can be read", String(error));
  } finally {
    await world.close();
  }
  return journal;
}

async function play(world: World): Promise<void> {
  const { journal, plan } = world;
  await world.open();
  // A new process puts these into one transaction, and the first one's callback leaves the others for the next.
  if (plan.setup.transactions === "shared" && plan.setup.callbacks)
    await sendOfOneKey(world, seededRandom(plan.seed), 24);
  world.fleet.start();
  await world.ready();
  for (const { number, kind, seed } of plan.steps) {
    const random = seededRandom(seed);
    const line = journal.note(`${number}. ${kind}`);
    const done = await actions[kind](world, random);
    line.text += `: ${done ?? "not possible now"}`;
    if (done !== undefined) journal.stepsDone.add(kind);
  }

  journal.note("all faults end");
  setBroken(world, false);
  for (const name of destinationNames) world.destinations.become(name, "well");
  while (!world.upgraded) await deploy(world);
  await setPause(world, false);
  const random = seededRandom(plan.seed);
  const sendByEachWay = async (): Promise<void> => {
    for (const way of plan.setup.ways) await sendSound(world, random, way);
  };
  // A source that has stopped reading shows only if it gets more.
  await sendByEachWay();
  await world.eventually("everything drains, and a healthy system reports nothing", async () => {
    await settle(world);
    if (plan.setup.ownRoutes === true) await decidePayouts(world);
    const decided = await decide(world, random, true);
    // By name, because other entries are progress, and the same ones are not.
    const names = decided.map(({ row }) => row.messageId ?? row.code).sort();
    if (names.length > 0) return { detail: `${names.join(", ")} came into quarantine again` };
    const left = await leftOver(world);
    // Only a later success of the same route shows that its failures have ended.
    if (left?.detail.includes("failing")) await sendByEachWay().then(() => sleep(2_000));
    return left;
  });
  journal.note("all is done");
  if (plan.setup.ownRoutes === true) await checkOwnRoutes(world);
  await checkLater(world);
}
