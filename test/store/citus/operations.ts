import { effectOperations } from "./effect-operations.ts";
import { firstOperations, historyOperations } from "./history-operations.ts";
import { messageOperations, type Operations } from "./message-operations.ts";
import { pauseOperations } from "./pause-operations.ts";
import { peopleOperations } from "./people-operations.ts";
import { rekeyOperations } from "./rekey-operations.ts";
import { replayedHistoryOperations } from "./replayed-history-operations.ts";
import { resendOperations } from "./resend-operations.ts";
import { resultOperations } from "./result-operations.ts";
import { routeOperations } from "./route-operations.ts";
import { scheduleOperations } from "./schedule-operations.ts";
import { timerOperations } from "./timer-operations.ts";
import { topUpOperations } from "./top-up-operations.ts";

/** Every operation that sends SQL. `statements.test.ts` finds statements that none of them sends. */
export const operations: Operations = {
  ...firstOperations,
  ...timerOperations,
  ...messageOperations,
  ...peopleOperations,
  ...routeOperations,
  ...historyOperations,
  ...replayedHistoryOperations,
  ...pauseOperations,
  ...effectOperations,
  ...rekeyOperations,
  ...resendOperations,
  ...resultOperations,
  ...scheduleOperations,
  ...topUpOperations,
};
