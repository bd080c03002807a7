// One process of the billing service. It tells its parent of each mail, and dies where its parent says.
import { subscribe } from "../../../src/index.ts";
import { dunning } from "./dunning.ts";

/** At the next such event, the process kills itself, or asks its parent to kill the database. */
export interface Trap {
  readonly event: "handled" | "committed" | "relay-taken" | "relay-answered" | "relay-settled";
  /** For an event of the relay. */
  readonly destination?: "remind" | "text" | "mail";
  readonly victim: "process" | "server";
}

export type Told =
  | { readonly port: number }
  | { readonly invoice: number; readonly effectId: string }
  | { readonly isSet: true }
  | { readonly killsServer: true };

const tell = (told: Told): Promise<unknown> => new Promise((resolve) => process.send!(told, resolve));

let unset = (): void => undefined;
process.on("message", ({ trap }: { readonly trap?: Trap }) => {
  unset();
  if (trap === undefined) return;
  unset = subscribe(trap.event, (event) => {
    if ((event as Pick<Trap, "destination">).destination !== trap.destination) return;
    if (trap.victim === "process") process.kill(process.pid, "SIGKILL");
    unset();
    void tell({ killsServer: true });
  });
  void tell({ isSet: true });
});
process.once("disconnect", () => process.exit());

const billing = dunning(process.argv[2]!, (invoice, effectId) => tell({ invoice, effectId }));
const service = await billing.start({ port: 0, host: "127.0.0.1" });
await tell({ port: service.port! });
await service.finished;
