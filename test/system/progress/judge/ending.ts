import { show, type Books } from "./books.ts";

const statementsPerCall = 25;
/** What a replica may ask in a second while it has nothing to do, or waits for a limit. */
const statementsPerSecond = 50;

/** Judges what only the end shows. `applied`: the ids that handlers have committed, in their order. */
export function judgeEnding(books: Books, applied: readonly string[]): void {
  for (const entry of books.entries.values()) {
    if (!books.isOver(entry)) books.fault("never done", `${show(entry)} still waited at ${books.time}`);
    if (entry.cancelAnswer === "cancelled" && entry.calls.some(({ outcome }) => outcome !== "failed"))
      books.fault("the answer cancelled was wrong", show(entry));
    if (books.scenario.part === "relay" || !books.isOver(entry)) continue;
    const place = applied.indexOf(entry.job.id);
    const before = entry.line[entry.line.indexOf(entry) - 1];
    if (place < 0) books.fault("loss", `${show(entry)} was never committed`);
    else if (applied.lastIndexOf(entry.job.id) > place)
      books.fault("double", `${show(entry)} was committed twice`);
    else if (before !== undefined && applied.indexOf(before.job.id) > place)
      books.fault("order", `${show(entry)} was committed before ${before.job.id}`);
  }
}

/** Judges how many statements the replicas have sent so far. */
export function judgeStatements(books: Books, statements: number): void {
  const { calls, time, scenario } = books;
  const allowed = statementsPerCall * calls.length + (statementsPerSecond * scenario.replicas * time) / 1_000;
  if (statements > allowed)
    books.fault("spin", `${statements} statements for ${calls.length} calls in ${time} ms`);
}
