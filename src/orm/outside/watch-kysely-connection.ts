import { textOf } from "../orm-kind.ts";
import { outsideWatch, replaceInClass, unseen } from "./outside-watch.ts";

/** Watches the class of a connection of Kysely. MikroORM 7 may bring its own copy of pg, and shows none of that copy's objects. */
export const watchKyselyConnection = (connection: object): void =>
  replaceInClass(
    connection,
    "executeQuery",
    (execute) =>
      function (...args) {
        const call = (...given: unknown[]): unknown => unseen(() => execute.apply(this, given));
        const [watch, text] = [outsideWatch(), textOf(args[0])];
        if (watch?.suspects(text, this) !== true) return call(...args);
        const ask = async (sql: string): Promise<object | undefined> =>
          ((await call({ sql, parameters: [] })) as { rows: readonly object[] }).rows[0];
        return watch.judge({ text, sender: this, answer: "promise", ask }).then(() => call(...args));
      },
  );
