import assert from "node:assert/strict";
import { randomUUID } from "node:crypto";
import { test } from "node:test";
import pg from "pg";
import { doctor, migrate } from "../../../src/index.ts";
import { quietly } from "../support.ts";
import { jobs } from "./support.ts";

test("a role without rights on the schedules is refused at the start, and the printed grant is enough", async (t) => {
  const it = await jobs(t);
  const role = `ticks_${randomUUID().slice(0, 8)}`;
  await it.pool.query(`create role ${role}; grant all on booking, booking_n_seq to ${role}`);
  await migrate(it.pool, { role });
  await it.pool.query(`revoke all on inbox.schedule from ${role}`);
  const pool = () => new pg.Pool({ connectionString: it.url, max: 2, options: `-c role=${role}` });
  const consumer = it.at(new Date().toISOString(), "* * * * * *", { pool });
  const grant = 'grant select, insert, update on "inbox".schedule to ROLE;';
  await assert.rejects(consumer.start(quietly), (error: Error) => error.message.endsWith(grant));

  await it.pool.query(grant.replace("ROLE", role));
  await consumer.start(quietly);
  await it.booked(2);
  const findings = await doctor(it.store);
  assert.deepEqual(
    findings.filter(({ problem }) => /job|schedule/.test(problem)),
    [],
  );
  await consumer.close();
  await it.pool.query(`drop owned by ${role}; drop role ${role}`);
});
