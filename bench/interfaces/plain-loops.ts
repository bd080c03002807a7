// What a search for text is compared with: a loop that fetches the same rows, and tests each with a regular expression.
import type { Interface, Side } from "./side.ts";

const columns = "message_id, message_key, headers, payload";

async function loop({ pool }: Side, selects: readonly string[]): Promise<void> {
  const client = await pool.connect();
  try {
    await client.query(`begin; declare items cursor for ${selects.join(" union all ")}`);
    for (let fetched = 1; fetched > 0;) {
      const { rows } = await client.query<object>("fetch 10000 from items");
      if (rows.some((row) => /absent@example\.org/iu.test(Object.values(row).join("\n"))))
        throw new Error("A row has the text.");
      fetched = rows.length;
    }
    await client.query("commit");
  } finally {
    client.release();
  }
}

const plainLoop = (rows: string, ...from: readonly string[]): Interface => ({
  name: `a plain loop over ${rows}`,
  run: (side) =>
    side.measure(() =>
      loop(
        side,
        from.map((one) => `select ${columns} from inbox.${one}`),
      ),
    ),
});

/** Each search for text, by the start of its name, with its loop. */
export const plainLoops: Readonly<Record<string, Interface>> = {
  "inbox waiting --consumer shop --text": plainLoop(
    "the waiting messages",
    "waiting where queue = 'shop' and state <> 'quarantined'",
  ),
  "inbox history list --text": plainLoop("the history of messages", "inbox_history where consumer = 'shop'"),
  "inbox erase --text": plainLoop("all payloads", "waiting", "inbox_history"),
};
