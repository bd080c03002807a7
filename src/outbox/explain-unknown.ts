import { InboxError } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import type { Log } from "../observe/log.ts";
import type { ChangeIn } from "../store/effects/cancel.ts";
import type { NamedEffect } from "../store/effects/effect-results.ts";
import { findNamesake, type Owner } from "../store/effects/namesakes.ts";

/** Some programs cancel an effect that was never requested for most of their messages, and a search can take milliseconds. */
const searchesInAMinute = 20;

const searches = new WeakMap<Log, { readonly since: number; count: number }>();

/** An effect that `cancel` or `replace` looks for. */
export interface Sought {
  /** Whether it has no tenant only because neither its call nor a message has named one. */
  readonly omitsTenant?: boolean | undefined;
}

/** Notes whether the `call` has left out the tenant of its effect. */
export const asSought = <Effect extends NamedEffect>(
  effect: Effect,
  call: { readonly tenant?: string | undefined },
): Effect & Sought => ({ ...effect, omitsTenant: effect.tenant === "" && typeof call.tenant !== "string" });

/**
 * Looks under other tenants and producers for an effect that `cancel` or `replace` did not find. Throws `invalid-effect` if the call has
 * left out the tenant that has it. Any other find may be another effect with the same id, and gets a warning. `usual`: the caller's own names.
 */
export async function explainUnknown(
  tx: ChangeIn,
  effect: NamedEffect & Sought,
  { log, usual }: { readonly log: Log; readonly usual: Owner },
): Promise<void> {
  if (!maySearch(log)) return;
  const likely = [effect.tenant, usual.tenant, ""].flatMap((tenant) =>
    [effect.producer, usual.producer].map((producer) => ({ tenant, producer })),
  );
  const other = await findNamesake(tx, effect, likely);
  if (other === undefined) return;
  if (effect.omitsTenant === true && other.producer === effect.producer)
    throw tenantInDoubt({ ...effect, ...other });
  const text =
    `The effect ${showValue(effect.id)} to ${showValue(effect.destination)} was not cancelled or replaced, because it is unknown for ` +
    `${nameOf(effect)}. An effect with that id exists for ${nameOf(other)}. If you meant that effect, name its tenant and producer.`;
  log.repeated("warn", `unknown effect ${effect.destination} ${other.producer}`, text);
}

/** The error for a call that names no tenant, and would miss the effect that was `found` under the same id. */
export const tenantInDoubt = (found: NamedEffect): InboxError =>
  new InboxError(
    "invalid-effect",
    `The effect ${showValue(found.id)} to ${showValue(found.destination)} was not cancelled or replaced, because ` +
      (found.tenant === ""
        ? 'it has no tenant, and the call has that of its message. To reach it, pass tenant: "". If you mean the tenant\'s own effect, pass tenant: message.tenant.'
        : 'it has a tenant, and the call names none. Pass its tenant. If you mean an effect without a tenant, pass tenant: "".'),
  );

const nameOf = ({ tenant, producer }: Owner): string =>
  `tenant ${showValue(tenant)} and producer ${showValue(producer)}`;

function maySearch(log: Log): boolean {
  const now = performance.now();
  let minute = searches.get(log);
  if (minute === undefined || now - minute.since > 60_000)
    searches.set(log, (minute = { since: now, count: 0 }));
  return minute.count++ < searchesInAMinute;
}
