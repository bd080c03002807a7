import assert from "node:assert/strict";
import { test } from "node:test";
import type { Scope } from "../../support/cleanup.ts";
import { keylessProxy } from "../../support/keyless-proxy.ts";
import { testUrl } from "../../support/postgres.ts";
import { driverContract } from "./contract.ts";
import { pgPlain, postgresJs, postgresJs4, postgresJsUnprepared } from "./subject.ts";

const throughProxy = async (t: Scope): Promise<string> => keylessProxy(t, await testUrl());

for (const subject of [postgresJs, postgresJsUnprepared, postgresJs4, pgPlain]) {
  const name = `${subject.name} without a process id`;
  driverContract({ ...subject, name, queryTimeout: false }, throughProxy);

  test(`${name}: a connection counts as one through a pooler`, async (t) => {
    const connection = await subject.open(t, await throughProxy(t)).connect(60_000);
    await connection.query("select 1");
    assert.equal(connection.pid?.(), undefined);
    connection.release();
  });
}
