// Some clients go on after an error, as psql does with ON_ERROR_ROLLBACK. They must not commit a part of the printed script.
// A cursor `with hold` is read at the commit, so this one makes the commit fail. The script closes it if all its blocks have run.
import { execute } from "./changes.ts";

const cursor = "transactional_inbox_unfinished";
const counter = "'transactional_inbox.blocks'";

/** PL/pgSQL for the script's first block. Outside a transaction, that block fails. */
export const refuseCommit = `perform set_config(${counter}, '0', true);
${execute(`declare ${cursor} cursor with hold for select concat('The script of the inbox must run in one transaction, without an error.')::int`)}`;

/** Lets a `do` block count itself. If it fails, its count is rolled back. */
export const counted = (block: string): string =>
  block.replace(
    /^begin$/m,
    `begin\nperform set_config(${counter}, (current_setting(${counter})::int + 1)::text, true);`,
  );

/** Returns PL/pgSQL for the script's last block. */
export const allowCommit = (blocks: number): string =>
  `if current_setting(${counter}) = '${blocks}' then execute 'close ${cursor}'; end if;`;
