// Programs that once went wrong. The generated test accepts any clear refusal, so these also say which programs must commit.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { testUrl } from "../../support/postgres.ts";
import type { ClientName } from "./clients.ts";
import { describeFault, runJob } from "./job.ts";
import { droppedFlush } from "./judge.ts";

/** `whole`: it may commit or fail, as its tasks race. */
type Expected = "applied" | "whole" | RegExp;

const crosses = /undid a write/;
const besideRollback = (via: string, kind = "transaction"): string =>
  `process: all[try{${via}.${kind}{write; wait(600); throw}}, sequence{wait(300); ${via}.write}]`;
const listeners = (via: string): Record<string, Expected> =>
  Object.fromEntries(
    [0, 1, 2, 3, 4].map((writes) => [
      `both process: float{${via}.transaction{write; write}}${"; write".repeat(writes)}`,
      "whole",
    ]),
  );

const ofEach: Record<string, Expected> = {
  "global process: try{transaction{write; send; afterCommit; throw}}; write; send; afterCommit": "applied",
  "global process: try{transaction{all[sequence{wait(50); global.write}, throw]}}; wait(100); write":
    "applied",
  "global process: try{transaction{all[sequence{wait(50); send}, throw]}}; wait(100); write": "applied",
  "global process: try{transaction{all[sequence{wait(300); global.write}, throw]}}; write": "applied",
  "global process: all[transaction{write}, transaction{write}, transaction{write}]": "applied",
  "global process: slow; write": "whole",
  "global process: all[sequence{wait(50); write}, throw]": "whole",
  "global process: try{duplicate}; write": /23505.*25P02/s,
  [`both ${besideRollback("global")}`]: crosses,
  ...listeners("global"),
};

const ofDb: Record<string, Expected> = {
  "db process: all[transaction{write}, transaction{write}]": "applied",
  "db process: try{transaction{all[sequence{wait(50); write}, throw]}}; wait(100); write": "applied",
  "db process: float{transaction{write; wait(600); write}}; wait(300)": /inside a nested transaction/,
  "db process: all[try{transaction{write; wait(200); throw}}, sequence{wait(100); transaction{wait(200); write}}]":
    "whole",
  "db process: all[transaction{read; wait(100)}, try{transaction{write; wait(200); throw}}]; write": "whole",
  [`db ${besideRollback("own")}`]: crosses,
  ...listeners("own"),
};

const byHand = (mode: string): Record<string, Expected> => ({
  [`${mode} process: try{manual{write; afterCommit; throw}}; manual{write; afterCommit}`]: "applied",
  [`${mode} process: float{manual{write; wait(600); write}}; wait(300)`]: /inside a nested transaction/,
  [`${mode} ${besideRollback("own", "manual")}`]: crosses,
});

const lateByHand: Record<string, Expected> = {
  "global process: try{transaction{timer{try{global.manual{write}}; global.read}; throw}}": "applied",
};

const ofPrisma: Record<string, Expected> = {
  "both process: try{global.transaction{try{all[global.duplicate, throw]}}}": "whole",
  "global process: all[missing, write, relation]": "whole",
  "global process: try{transaction{all[missing, write, write, relation]}}; write": "applied",
  "global process: try{transaction{all[missing, sequence{read; write}]}}; wait(100); write": "applied",
  "global process: all[try{transaction{write; throw}}, write]": "whole",
};

const times = (count: number, step: string): string => Array<string>(count).fill(step).join(", ");

/** The pool has eight connections, so some of twelve transactions wait. */
const unjoined: Record<string, Expected> = {
  [`db process: all[${times(12, "outside{write}")}]`]: /outside its transaction/,
  [`db process: try{all[${times(6, "outside{write}")}]}`]: /outside its transaction/,
};

const ofJoined: Record<string, Expected> = {
  "global process: try{transaction{write; timer{global.read; try{global.write}; try{global.raw}}; throw}}; write":
    "applied",
  "global process: try{transaction{timer{try{global.transaction{write}}; global.read}; throw}}": "applied",
};

const known: Record<ClientName, Record<string, Expected>> = {
  "prisma-7": {
    "db process: write; try{transaction{write; transaction{try{duplicate}}}}; write": "applied",
    "db process: transaction{write; try{transaction{try{duplicate}}}}; write": /23505.*25P02/s,
    "db process: write; try{transaction{try{duplicate}}}; write": /23505.*25P02/s,
    ...ofDb,
    ...ofPrisma,
    ...unjoined,
    ...ofJoined,
    "db process: all[missing, write, relation]": "whole",
    "db process: try{transaction{all[missing, write, write, relation]}}; write": "applied",
    "db process: all[transaction{write}, throw]": "whole",
    "both process: all[try{wait(200); global.transaction{wait(400); halfway}}, try{transaction{wait(400); throw}}]":
      /could not end by itself/,
  },
  "prisma-6": { ...ofPrisma, ...unjoined, ...ofJoined, "db process: all[missing, write, relation]": "whole" },
  "drizzle-pg": { ...ofDb, ...unjoined, ...ofJoined },
  "drizzle-postgres-js": { ...ofDb, ...unjoined, ...ofJoined },
  "postgres-js": { ...ofDb, ...ofJoined },
  kysely: { ...lateByHand, ...byHand("global"), ...unjoined, ...ofJoined },
  knex: {
    ...lateByHand,
    ...unjoined,
    ...ofJoined,
    ...ofDb,
    ...byHand("db"),
    ...byHand("global"),
    "db process: try{manual{send; throw}}; send": "applied",
    // The rollback of these is refused: the handler has ended, or another transaction has released the savepoint.
    "both process: float{global.manual{all[write]; write}}; global.write; global.write": "whole",
    "both process: all[transaction{wait(300)}, sequence{wait(100); try{global.manual{write; wait(600); throw}}}]":
      /could not end by itself/,
    "both process: all[transaction{wait(300)}, sequence{wait(100); try{global.manual{read; wait(600); throw}}; write}]":
      "applied",
  },
  typeorm: {
    ...unjoined,
    ...ofDb,
    "global process: all[try{wait(200); transaction{wait(400); throw}}, try{transaction{wait(400); write; wait(400); try{duplicate}; send}}]":
      crosses,
  },
  "mikro-orm": {
    "both process: float{global.transaction{afterCommit; wait(5)}}": "whole",
    ...ofDb,
    ...Object.fromEntries(Object.keys(unjoined).map((program) => [program, "whole"])),
    "both process: float{global.transaction{throw; slow}}; global.persist": "whole",
  },
  sequelize: {
    ...unjoined,
    "global process: timer{note; note; note; note; try{write}; try{batch}}; throw": "whole",
    "global process: transaction{timer{note; note; note; note; try{global.write}}; slow}": "whole",
    ...ofDb,
    ...byHand("db"),
    ...byHand("global"),
    "db process: try{transaction{write; send; batch; transaction{write}; throw}}; write": "applied",
    "global process: slow; try{batch}; try{transaction{write}}": "whole",
    "global process: global.transaction{float{send; global.batch}}; global.write": "whole",
  },
};

describe("programs that once went wrong", { concurrency: 2 }, () => {
  for (const [name, own] of Object.entries(known))
    it(name, async () => {
      const clientName = name as ClientName;
      const expected = Object.entries({ ...ofEach, ...own });
      const programs = expected.map(([program]) => program);
      const verdicts = await runJob({
        serverUrl: await testUrl(),
        clientName,
        programs,
        patienceMs: 20_000,
        shrinks: 0,
      });
      const wrong = verdicts.flatMap((verdict, at) => {
        const wanted = expected[at]![1];
        const fits =
          wanted instanceof RegExp
            ? wanted.test(verdict.refusal ?? "")
            : wanted === "whole" || verdict.isApplied;
        const faults = [...verdict.faults, ...verdict.excused, ...(fits ? [] : [`expected: ${wanted}`])];
        return faults.length === 0 ? [] : describeFault(clientName, { ...verdict, faults });
      });
      assert.deepEqual(wrong, []);
    });

  it("MikroORM's flush that never settles is excused by name", async () => {
    const programs = ["db process: try{duplicate}; allSettled[relation, relation, read]"];
    const job = { serverUrl: await testUrl(), programs, patienceMs: 3_000, shrinks: 0 };
    const [verdict] = await runJob({ ...job, clientName: "mikro-orm" });
    assert.deepEqual([verdict!.faults, verdict!.excused], [[], [`hangs (documented: ${droppedFlush})`]]);
  });
});
