import type { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import pg from "pg";

/** What a pool has seen so far. */
export interface PoolFigures {
  /** As the server has answered them, with each `begin`, `set` and `commit`. */
  statements: number;
  connections: number;
  mostWaiting: number;
  /** The most private memory of a server process, without shared buffers. 0 unless it runs on this Linux. */
  backendMb: number;
  nodeMb: number;
}

/** A pool of 10 that counts. `end` ends it. */
export function watchedPool(url: string): { pool: pg.Pool; figures: PoolFigures; end: () => Promise<void> } {
  const pool = new pg.Pool({ connectionString: url, max: 10 });
  const figures: PoolFigures = { statements: 0, connections: 0, mostWaiting: 0, backendMb: 0, nodeMb: 0 };
  const pids = new Set<number>();
  pool.on("connect", (client) => {
    const { connection, processID } = client as unknown as { connection: EventEmitter; processID: number };
    figures.connections++;
    pids.add(processID);
    connection.on("commandComplete", () => figures.statements++);
    client.on("end", () => pids.delete(processID));
  });
  const timer = setInterval(() => {
    figures.mostWaiting = Math.max(figures.mostWaiting, pool.waitingCount);
    figures.backendMb = Math.max(figures.backendMb, ...[...pids].map(privateMb));
    figures.nodeMb = Math.round(process.resourceUsage().maxRSS / 1024);
  }, 100);
  const end = (): Promise<void> => {
    clearInterval(timer);
    return pool.end();
  };
  return { pool, figures, end };
}

function privateMb(pid: number): number {
  try {
    const status = readFileSync(`/proc/${pid}/status`, "utf8");
    return Math.round(Number(/^Name:\s+postgres[^]*RssAnon:\s+(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  } catch {
    return 0;
  }
}
