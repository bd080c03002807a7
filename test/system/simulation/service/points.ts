import { Socket } from "node:net";
import { now, points, type Point, type Trap } from "../protocol.ts";
import type { Product } from "../release.ts";
import { report } from "./report.ts";
import { withClocksStopped } from "./stopped-clocks.ts";

let trap: Trap | undefined;

/** Makes the process kill itself, or the database server, when it next comes to a point. */
export function setTrap(next: Trap): void {
  trap = next;
  if (next.point === "commit-sent") watchCommits();
}

export function reached(point: Point): void {
  if (trap?.point !== point) return;
  const { victim = process.pid, freezesUntil, stopsClocks } = trap;
  trap = undefined;
  if (now() > (freezesUntil ?? Infinity)) return;
  report({ kind: "trapped" });
  const signal = (): void => void process.kill(victim, freezesUntil === undefined ? "SIGKILL" : "SIGSTOP");
  if (stopsClocks) withClocksStopped(signal);
  else signal();
}

/** Most points are events, whose listeners run synchronously. */
export function watchEvents({ core }: Product): void {
  for (const point of [...points, "taken"] as const)
    if (point !== "handler" && point !== "commit-sent") core.subscribe(point, () => reached(point));
}

function watchCommits(): void {
  const write = Reflect.get(Socket.prototype, "write") as (...parts: unknown[]) => boolean;
  Socket.prototype.write = function (this: Socket, ...parts: unknown[]) {
    // The socket takes it at once, so it is with the kernel when this returns.
    const flushed = write.apply(this, parts);
    if (Buffer.isBuffer(parts[0]) && parts[0].includes("commit\0")) reached("commit-sent");
    return flushed;
  };
}
