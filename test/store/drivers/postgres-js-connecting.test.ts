import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { test } from "node:test";
import postgresJs from "postgres";
import { driverFor } from "../../../src/store/drivers/detect.ts";
import { onTestEnd } from "../../support/cleanup.ts";
import { testUrl } from "../../support/postgres.ts";

// The runner fails a test in which a rejection is not handled.
test("a connection of postgres.js that is reset while it reads the array types does not end the process", async (t) => {
  let resets = 0;
  async function socket({ host, port }: { host: string[]; port: number[] }) {
    const made = connect(port[0]!, host[0]);
    await once(made, "connect");
    const write = made.write.bind(made);
    made.write = (bytes: Buffer) => {
      if (resets > 0 || !bytes.includes("typarray")) return write(bytes);
      resets++;
      made.destroy(Object.assign(new Error("read ECONNRESET"), { code: "ECONNRESET" }));
      return true;
    };
    return made;
  }
  const sql = postgresJs(await testUrl(), { max: 1, socket } as never);
  onTestEnd(t, () => sql.end({ timeout: 1 }));
  const driver = driverFor(sql);

  await assert.rejects(driver.connect(20_000), { code: "store-unavailable" });
  await new Promise(setImmediate);
  (await driver.connect(20_000)).release();
  assert.deepEqual([resets, [...(await sql`select array[1, 2] as list`)]], [1, [{ list: [1, 2] }]]);
});
