import { recipientOf } from "../scenario.ts";
import { expiryOf, isRunning, show, type Books, type Call, type Entry } from "./books.ts";

/** No call may begin later than this after its cancel has committed. */
const cancelMs = 1_000;
/** The relay may drop an effect whose lifetime ends within a second. */
const dropMs = 1_100;
/** The relay reckons a lifetime from the answer of its take. */
const transitMs = 50;

/** Judges a call that begins now. The books do not have it yet. */
export function judgeCall(books: Books, call: Call): void {
  for (const entry of call.entries) {
    judgeTime(books, entry);
    judgeOrder(books, entry, call);
  }
  judgeLimits(books, call);
}

function judgeTime(books: Books, entry: Entry): void {
  const { time } = books;
  const text = `${show(entry)} began at ${time}`;
  if (entry.cancelAnswer === "cancelled") books.fault("call after the answer cancelled", text);
  if (time > entry.cancelledAt + cancelMs)
    books.fault("call after a cancel", `${text}, cancelled at ${entry.cancelledAt}`);
  if (time < entry.storingAt + (entry.job.delayMs ?? 0)) books.fault("call before its time", text);
  if (time < (books.scenario.webhooks?.pausedForMs ?? 0)) books.fault("call during a pause", text);
  if (time > expiryOf(entry) + transitMs) books.fault("call after the lifetime", text);
  if (entry.succeededAt <= time && books.cutAt > time) books.fault("double", text);
}

function judgeOrder(books: Books, entry: Entry, call: Call): void {
  const { time, cutAt } = books;
  const place = entry.line.indexOf(entry);
  const text = `${show(entry)} began at ${time}`;
  const isPassable = (one: Entry): boolean =>
    Math.min(one.succeededAt, one.cancellingAt, expiryOf(one) - dropMs) <= time ||
    call.entries.slice(0, call.entries.indexOf(entry)).includes(one);
  const passed = entry.line.slice(0, place).find((one) => !isPassable(one));
  if (passed !== undefined) books.fault("order", `${text}, before ${passed.job.id} was done`);
  // A verdict that was lost with a connection makes the relay repeat a key from there.
  const later = entry.line.slice(place + 1).find((one) => one.succeededAt <= time);
  if (later !== undefined && cutAt > time) books.fault("order", `${text}, after ${later.job.id}`);
  // A handler whose connection is lost runs on, but cannot commit.
  const counts = (one: Call): boolean => isRunning(one) && !isOrphan(books, one);
  const rivals = [...entry.line, ...books.entries.values().filter((one) => books.takeTurns(one, entry))];
  const running = rivals.find((one) => one.calls.some(counts));
  if (running !== undefined) books.fault("overlap", `${text}, while ${running.job.id} was running`);
}

const isOrphan = ({ scenario, cutAt, time }: Books, call: Call): boolean =>
  scenario.part === "worker" && call.replica === 0 && call.at <= cutAt && cutAt <= time;

function judgeLimits(books: Books, call: Call): void {
  const { scenario, time } = books;
  const { route, tenant } = call.entries[0]!.job;
  const beside = books.calls.filter(
    (one) =>
      isRunning(one) &&
      !isOrphan(books, one) &&
      one.replica === call.replica &&
      one.entries[0]!.job.route === route,
  );
  if (beside.length >= scenario.calls) books.fault("too many calls", `${beside.length + 1} at ${time}`);
  if (call.entries.length > (scenario.maxBatch ?? 1))
    books.fault("batch too large", `${call.entries.length} at ${time}`);
  const recipient = recipientOf(scenario, tenant);
  const own = beside.filter((one) => recipientOf(scenario, one.entries[0]!.job.tenant) === recipient);
  if (recipient !== undefined && own.length >= shareOf(scenario.calls))
    books.fault("more than a recipient's share", `${own.length + 1} calls to ${recipient} at ${time}`);
  const { max, maxPerTenant } = scenario.rateLimit ?? {};
  const all = sentInLastSecond(books);
  const counts = [
    [max, all.length],
    [maxPerTenant, all.filter(({ job }) => job.tenant === tenant).length],
  ] as const;
  // A tenth of a limit may go at once.
  for (const [limit = Infinity, count] of counts)
    if (count >= limit + Math.ceil(limit / 10))
      books.fault("rate", `${count + 1} calls in the second before ${time}, with a limit of ${limit}`);
}

/** How many of a relay's calls one recipient may have. */
export const shareOf = (calls: number): number => Math.ceil(calls / 16);

export const sentInLastSecond = ({ calls, time }: Books): Entry[] =>
  calls.filter(({ at }) => at > time - 1_000).flatMap(({ entries }) => entries);
