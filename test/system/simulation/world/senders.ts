// How payloads get to the service.
import { setTimeout as sleep } from "node:timers/promises";
import { copyInHand, forgotten, isLeftToSender, unanswered } from "../check/excuses.ts";
import { credential, now } from "../protocol.ts";
import { headersOf } from "../service/webhook.ts";
import { isSuccess, post, type Answer, type Member } from "./fleet.ts";
import type { Sent } from "./journal.ts";
import type { World } from "./world.ts";

/** Resolves when the broker has its messages. Requests go on after that. */
export async function transmitAll(world: World, messages: readonly Sent[]): Promise<void> {
  const { broker, queues } = world;
  const published: Promise<unknown>[] = [];
  for (const [index, message] of messages.entries()) {
    const { way, text, body, isLeftToUs } = message;
    if (isLeftToUs) continue;
    if (way in queues) published.push(broker.publish(queues[way]!, text, body.key));
    else void callUntilTaken(world, message, index);
  }
  await Promise.all(published);
}

/** Does what docs/http.md advises after an outage: someone sends again what a sender has given up. */
export function redeliverAbandoned(world: World): Promise<void> {
  const abandoned = [...world.journal.sent.values()].filter(({ isAbandoned }) => isAbandoned);
  for (const message of abandoned) message.isAbandoned = false;
  return transmitAll(world, abandoned);
}

/** Sends a webhook with the signature of another body. */
export async function forge(world: World, message: Sent): Promise<void> {
  const member = world.fleet.members.find(({ ready }) => ready);
  if (member === undefined) return;
  const answer = await request(member, message, "another body");
  if (answer.status !== 0 && answer.status !== "timeout")
    world.journal.expect(
      "a request with a wrong signature is refused",
      !isSuccess(answer),
      `the answer is ${answer.status}`,
      message.body.id,
    );
}

const request = (member: Member, { way, text, role, body }: Sent, signed = text): Promise<Answer> =>
  post(
    member,
    way === "http" ? `/http?token=${credential}` : `/${way}`,
    text,
    headersOf(role === "nameless" ? undefined : body.id, signed),
  );

/** How often a sender tries. Shopify gives up on two of three webhooks, after one or two tries. */
export function triesOf({ setup }: World, { way, role, body }: Sent): number {
  if (way !== "http") return Infinity;
  if (setup.webhook === "github") return 1;
  return setup.webhook === "shopify" && role === "original" ? body.version % 3 || Infinity : Infinity;
}

/** Sends again until it gets 2xx, also for a copy, unless its sender gives up before. */
async function callUntilTaken(world: World, message: Sent, turn: number): Promise<void> {
  const { fleet, journal, setup } = world;
  let tries = triesOf(world, message);
  const tryCounted = setup.webhook === "github" ? tryOnce : tryOfFew;
  const since = now();
  const isOpen = (): boolean => !world.closed && (message.acknowledgedAt ?? since) <= since;
  for (let waitMs = 50; isOpen(); waitMs = Math.min(800, 2 * waitMs)) {
    const member = fleet.members[turn++ % fleet.members.length]!;
    if (member.ready) {
      const at = now();
      journal.delivered(message.text, at, member.start.process);
      const answer = await (tries === Infinity
        ? request(member, message)
        : tryCounted(world, member, message, at));
      if (message.way === "http" && setup.keepsNothing === true && isDeclined(world, message, answer)) return;
      if (isSuccess(answer)) return journal.acknowledged(message.text, now(), at);
      if (answer.status === "timeout" || answer.status === 0 || answer.status >= 500)
        message.wasTurnedAway = true;
      if (--tries === 0) return void (message.isAbandoned = true);
    }
    await sleep(waitMs);
    // During a lasting fault, a few more calls show all that hundreds would.
    for (let naps = 0; waitMs >= 400 && naps < 20 && (world.broken || world.paused); naps++) await sleep(250);
  }
}

/** Judges the answer of a route with `keepFailed: false`, and says whether it is a final no. */
function isDeclined({ journal }: World, message: Sent, { status }: Answer): boolean {
  const { role, body } = message;
  journal.expect("a route with keepFailed: false stores nothing", status !== 202, "it got 202", body.id);
  if (status !== 400 && status !== 422) return false;
  const hasReason = role !== "original" || body.nature === "poison" || forgotten(journal, message).length > 0;
  journal.expect("only what cannot be processed is declined", hasReason, `it got ${status}`, body.id);
  return (message.isDeclined = true);
}

/** Makes a request of a sender that gives up, and notes if it is refused. */
async function tryOfFew(world: World, member: Member, message: Sent, from: number): Promise<Answer> {
  const { journal } = world;
  const { process } = member.start;
  const event = journal.record({ kind: "request", subject: message.body.id, to: Infinity });
  const answer = await request(member, message);
  const { status } = answer;
  journal.note(`the sender of ${message.body.id} gets: ${status}`, message.body.id);
  const isRefused = status !== "timeout" && status !== 0 && !isSuccess(answer);
  event.to = isRefused ? -Infinity : now();
  if (isRefused) message.refusals = [...(message.refusals ?? []), { process, status, from, to: now() }];
  return answer;
}

/** Makes the request of a sender that does not repeat. `since` is the time of the request. */
async function tryOnce(world: World, member: Member, message: Sent, since: number): Promise<Answer> {
  const event = world.journal.record({ kind: "request", subject: message.body.id, to: Infinity });
  const answer = await request(member, message);
  // Two copies that both get 500 must not excuse each other.
  event.to = answer.status === 500 ? -Infinity : now();
  judgeOnlyTry(world, message, answer, since);
  return answer;
}

/** A message that fails or waits is stored. Only an outage or a pause may be left to the sender. */
function judgeOnlyTry({ journal }: World, message: Sent, answer: Answer, since: number): void {
  const { status } = answer;
  journal.note(`the sender of ${message.body.id} gets: ${status}`, message.body.id);
  if (isSuccess(answer) || isLeftToSender(journal, answer, since))
    return void journal.tested.add(answeredPromise);
  const at = now();
  // A process reports a stall when it runs again.
  setTimeout(() => {
    const twins = status === 500 ? copyInHand(journal, message, at) : [];
    const excuses = [...unanswered(journal, message, since), ...twins];
    journal.expect(answeredPromise, excuses.length > 0, `it got: ${status}`, message.body.id);
  }, 3_000).unref();
}

const answeredPromise = "a sender that does not repeat gets its answer";
