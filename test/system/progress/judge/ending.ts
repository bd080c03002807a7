import { show, type Books } from "./books.ts";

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
