import type { Books, Entry } from "../judge/books.ts";
import { sleep } from "./clock.ts";
import type { Replica } from "./replica.ts";

/** Between two requests of one key that overlap, so that their order of arrival is known. */
const apartMs = 5;
const redeliveryMs = 300;
const mostDeliveries = 100;

/** Posts each job to a replica as a webhook, and repeats it until the response is a 2xx. Keys do not wait for each other. */
export async function sendWebhooks(books: Books, replicas: readonly Replica[]): Promise<void> {
  const { trouble, isScheduled } = books.scenario;
  // Overlapping requests keep their order only on one replica, and only if none of them is repeated.
  const mayOverlap = trouble === undefined && !isScheduled;
  const lines = new Set([...books.entries.values()].map(({ line }) => line));
  await Promise.all(
    [...lines].map(async (line) => {
      for (const group of Map.groupBy(line, (entry) => (mayOverlap ? entry.job.atMs : entry)).values()) {
        const { id, atMs } = group[0]!.job;
        const first = Number(id.slice(1));
        await sleep(atMs - books.time);
        await Promise.all(
          group.map((entry, n) => sleep(n * apartMs).then(() => deliver(books, replicas, entry, first))),
        );
      }
    }),
  );
}

/** `first` chooses the replica. A redelivery goes to the next one. */
async function deliver(
  books: Books,
  replicas: readonly Replica[],
  entry: Entry,
  first: number,
): Promise<void> {
  const { id, tenant, key = id } = entry.job;
  const init = {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify({ id, tenant, key }),
  };
  entry.storingAt = books.time;
  for (let deliveries = 0; deliveries < mostDeliveries; deliveries++) {
    const { number, consumer } = replicas[(first + deliveries) % replicas.length]!;
    const { status, ok } = await consumer!.route("orders").fetch(new Request("http://shop.test/", init));
    books.note(`replica ${number} responds to ${id} with ${status}`);
    if (status === 202) books.storedWebhooks++;
    if (ok) return void (entry.storedAt = books.time);
    await sleep(redeliveryMs);
  }
}
