import { showValue } from "../util/show-value.ts";
import type { Log } from "../observe/log.ts";
import type { ChangeIn } from "../store/effects/cancel.ts";
import type { NamedEffect } from "../store/effects/effect-results.ts";
import { findNamesake, type Owner } from "../store/effects/namesakes.ts";

/** Some programs cancel an effect that was never requested for most of their messages, and a search can take milliseconds. */
const searchesInAMinute = 20;

const searches = new WeakMap<Log, { readonly since: number; count: number }>();

/** Warns if an effect that `cancel` or `replace` did not find exists under another tenant or producer. `usual`: the caller's own names. */
export async function explainUnknown(
  tx: ChangeIn,
  effect: NamedEffect,
  { log, usual }: { readonly log: Log; readonly usual: Owner },
): Promise<void> {
  if (!maySearch(log)) return;
  const likely = [effect.tenant, usual.tenant, ""].flatMap((tenant) =>
    [effect.producer, usual.producer].map((producer) => ({ tenant, producer })),
  );
  const other = await findNamesake(tx, effect, likely);
  if (other === undefined) return;
  const text =
    `The effect ${showValue(effect.id)} to ${showValue(effect.destination)} was not cancelled or replaced, because it is unknown for ` +
    `${nameOf(effect)}. An effect with that id exists for ${nameOf(other)}. If you meant that effect, name its tenant and producer.`;
  log.repeated("warn", `unknown effect ${effect.destination} ${other.producer}`, text);
}

const nameOf = ({ tenant, producer }: Owner): string =>
  `tenant ${showValue(tenant)} and producer ${showValue(producer)}`;

function maySearch(log: Log): boolean {
  const now = performance.now();
  let minute = searches.get(log);
  if (minute === undefined || now - minute.since > 60_000)
    searches.set(log, (minute = { since: now, count: 0 }));
  return minute.count++ < searchesInAMinute;
}
