import assert from "node:assert/strict";
import { test } from "node:test";
import { computeFingerprint } from "../../src/message/fingerprint.ts";
import { identityDigest } from "../../src/message/identity.ts";
import { driverFor } from "../../src/store/drivers/detect.ts";
import { postgres } from "../../src/store/postgres.ts";
import { findDecided, lastForgetfulPurge } from "../../src/store/replay/find-decisions.ts";
import { migrateSchema } from "../../src/store/schema/install.ts";
import { testDatabase } from "../support/postgres.ts";
import { installOldSchema } from "../releases/old-schema.ts";

test("the upgrade keeps the decisions of release 0.3.0, and what is left of those that it has purged", async (t) => {
  const { pool, schema } = await testDatabase(t);
  await installOldSchema({ pool, schema }, 12);
  const payload = computeFingerprint("j", '{"amount":7}');
  const digestOf = (id: string): string => identityDigest("accounting", { tenant: "", producer: "shop", id });
  for (const status of ["discarded", "repaired"])
    await pool.query(
      `insert into quarantine (position, digest, status, first_failed_at, decided_at, attempts, payload_bytes, queue, message_id,
                               fingerprint, fingerprint_mode, code, error, error_shape, error_group)
       values (1, $1, $2, now(), now(), 1, 0, 'accounting', $2, decode($3, 'hex'), 'j', 'handler-rejected', '', '', '')`,
      [digestOf(status), status, payload.digest],
    );
  await pool.query(
    `with id as (insert into message (digest, consumer, tenant, producer, message_id, fingerprint, fingerprint_mode, handler_version)
                 values ($1, 'accounting', '', 'shop', 'purged', decode($2, 'hex'), 'j', '1')),
          purge as (insert into decision (kind, decided_by, reason, subject) values ('purge', 'ann', 'old', '{}'))
     insert into attempt (digest, queue, outcome, code) values ($1, 'accounting', 'rejected', 'discarded')`,
    [digestOf("purged"), payload.digest],
  );

  await migrateSchema(driverFor(pool), { schema });
  // A purge and the cleanup delete these after the upgrade.
  await pool.query("delete from quarantine; delete from message; delete from attempt");
  const store = postgres(pool, { schema });
  const decided = await findDecided(store, ["discarded", "repaired", "purged"].map(digestOf));
  assert.deepEqual(
    decided.map(({ discarded, repaired }) => [discarded, repaired]),
    [
      [[payload], []],
      [[], [payload]],
      [[payload], []],
    ],
  );
  assert.ok((await lastForgetfulPurge(store, ["accounting"])) instanceof Date);
});
