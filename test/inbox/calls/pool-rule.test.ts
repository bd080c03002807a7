import assert from "node:assert/strict";
import test from "node:test";
import { mayTakeConnection } from "../../../src/inbox/calls/pool-rule.ts";

const usual = {
  size: 10,
  hasStalled: false,
  forStoring: 0,
  lanes: 1,
  isGuest: false,
  /** The consumer's other routes that have no transaction. */
  idleRoutes: 0,
  /** The transactions of the consumer's other routes. */
  ofOthers: 0,
  /** The transactions of other guests on the pool. */
  ofGuests: 0,
};

/** Lets one route begin transactions that never end, and returns how many it gets. */
function mostOf(changes: Partial<typeof usual>): number {
  const facts = { ...usual, ...changes };
  for (let count = 0; count < 100; count++) {
    const pool = { ...facts, ofGuests: facts.ofGuests + (facts.isGuest ? count : 0) };
    const idleRoutes = facts.idleRoutes + (count === 0 ? 1 : 0);
    const consumer = { forStoring: facts.forStoring, count: facts.ofOthers + count, idleRoutes };
    if (!mayTakeConnection(pool, consumer, { ...facts, count })) return count;
  }
  return Infinity;
}

const rows: [string, Partial<typeof usual>, number][] = [
  ["a route that is alone may fill the pool", {}, 10],
  ["a pool of unknown size sets no limit", { size: Infinity, forStoring: 1, idleRoutes: 3 }, Infinity],
  ["a connection stays free for storing", { forStoring: 1 }, 9],
  ["that holds also within the route's lanes", { forStoring: 1, lanes: 20 }, 9],
  ["without storing, the lanes may exceed the pool", { lanes: 20 }, 20],
  ["an idle route keeps a connection", { idleRoutes: 1 }, 9],
  ["idle routes keep a quarter of the pool at most", { idleRoutes: 5 }, 8],
  ["idle routes keep nothing from a route's lanes", { idleRoutes: 5, lanes: 10 }, 10],
  ["a busy route keeps only what it has", { ofOthers: 4 }, 6],
  ["a pool of three keeps one for an idle route", { size: 3, idleRoutes: 1 }, 2],
  ["that one is also the one for storing", { size: 3, idleRoutes: 1, forStoring: 1 }, 2],
  ["a pool of two keeps nothing", { size: 2, idleRoutes: 1 }, Infinity],
  ["after a deadlock, one more stays free", { hasStalled: true, forStoring: 1 }, 8],
  ["a guest leaves a quarter to the application", { isGuest: true }, 7],
  ["all guests share the other three quarters", { isGuest: true, ofGuests: 5 }, 2],
  ["a guest's first transaction may use that quarter", { isGuest: true, ofGuests: 8 }, 1],
  ["it never takes the application's last connection", { isGuest: true, ofGuests: 9 }, 0],
  ["in a pool of two, a guest gets one", { isGuest: true, size: 2 }, 1],
  ["in a pool of two, a second guest gets the other", { isGuest: true, size: 2, ofGuests: 1 }, 1],
  ["in a pool of one, a guest still runs", { isGuest: true, size: 1 }, 1],
  ["a route that is not a guest ignores the guests", { ofGuests: 9 }, 10],
];

for (const [title, facts, most] of rows) test(title, () => assert.equal(mostOf(facts), most));
