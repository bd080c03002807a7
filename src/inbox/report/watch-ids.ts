import { describeIdFault } from "../../doctor/id-checks.ts";
import { publish } from "../../observe/events.ts";
import { IdWatch } from "../../observe/id-watch.ts";
import type { Log } from "../../observe/log.ts";
import type { StoreCore } from "../../store/connection.ts";
import { noteStoppedDuplicates } from "../../store/doctor/id-faults.ts";
import type { OutcomeTally } from "./outcome-tally.ts";

/** Watches the ids that a consumer gets. What is wrong with them is logged once, and counted in the tally for `inbox doctor`. */
export function watchIds(consumer: string, tally: OutcomeTally, log: Log): IdWatch {
  const logged = new Set<string>();
  return new IdWatch((fault, producer, messages) => {
    tally.add(producer, fault, messages);
    const facts = { consumer, producer, fault, messages };
    publish("id-fault", facts);
    const name = `${fault} ${producer}`;
    if (logged.has(name)) return;
    logged.add(name);
    log.warn(describeIdFault(facts));
  });
}

/** Looks for producers whose duplicates have stopped. The tally tells that, for all processes and over restarts. Never rejects. */
export async function watchDuplicates(store: StoreCore, log: Log): Promise<void> {
  try {
    for (const producer of await noteStoppedDuplicates(store)) {
      const facts = { ...producer, fault: "duplicates-stopped" } as const;
      publish("id-fault", facts);
      log.warn(describeIdFault(facts));
    }
  } catch (error) {
    const text = "The inbox could not find out whether a producer has stopped sending duplicates";
    log.failed("duplicates", text, error);
  }
}
