import { routeKeyPrefix } from "../../message/keyless.ts";

/** The column `key` of a message's row, without the stand-in that its route has given it. */
export const ownKeyColumn = (row: string): string =>
  `case when not starts_with(${row}.message_key, '${routeKeyPrefix}') then ${row}.message_key end as key`;
