import { randomUUID } from "node:crypto";
import type { UserTransaction } from "../drivers/user-transaction.ts";
import type { Tx } from "../statement.ts";

/** Gets an effect that must not be stored. If it returns, the effect is dropped. If it throws, the effect is refused. */
export type EffectGate = (effect: { readonly id: string; readonly destination: string }) => void;

/** A gate that takes the effects of the transactions that it marks, whichever object they are requested through. */
export interface OpenGate {
  mark(tx: Tx): Promise<void>;
  close(): void;
}

// The command and a handler's module may load two copies of this package.
const gates = ((globalThis as Record<symbol, Map<string, EffectGate> | undefined>)[
  Symbol.for("transactional-inbox.effect-gates")
] ??= new Map<string, EffectGate>());

/** Opens a gate. Until it is closed, each `outbox.send` of this process asks its transaction for the mark. */
export function openGate(gate: EffectGate): OpenGate {
  const name = randomUUID();
  gates.set(name, gate);
  return {
    mark: async (tx) =>
      void (await tx.query("select set_config('transactional_inbox.gate', $1::text, true)", [name])),
    close: () => void gates.delete(name),
  };
}

/** The gate that has marked a transaction, if any. */
export async function gateOf(tx: UserTransaction): Promise<EffectGate | undefined> {
  if (gates.size === 0) return undefined;
  const { rows } = await tx.query<{ name: string | null }>(
    "select current_setting('transactional_inbox.gate', true) as name",
  );
  return gates.get(rows[0]?.name ?? "");
}
