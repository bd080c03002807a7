// The handler of a replay.
import { sql, type Statement } from "transactional-inbox";

export default (): Statement => sql`select 1`;
