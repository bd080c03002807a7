// The fields of what `Admin` takes. A misspelt part of a filter would match more than was meant.
import { invalidOption } from "../errors.ts";
import { checkNames, type OptionNames } from "../options/known-options.ts";
import { wholeNumber } from "../options/whole-number.ts";
import type { QuarantineFilter } from "../store/quarantine/quarantine-filter.ts";
import type { WaitingFilter } from "../store/queue/list-waiting.ts";
import type { QueueFilter } from "../store/queue/queue-name.ts";
import type { RepairInput } from "./repair-message.ts";

export const queueFields = { consumer: true, destination: true } as const;

export const pageFields = { after: true, limit: true } as const;

export const messageFields = { tenant: true, producer: true, key: true, type: true } as const;

const filterFields = { ...queueFields, ...messageFields, messageId: true, route: true, code: true } as const;

export const waitingFields: OptionNames<WaitingFilter> = { ...filterFields, state: true };

export const quarantineFields: OptionNames<QuarantineFilter> = {
  ...filterFields,
  group: true,
  since: true,
  until: true,
  text: true,
  status: true,
};

export const repairFields: OptionNames<RepairInput> = {
  ...messageFields,
  payload: true,
  id: true,
  idFrom: true,
  headers: true,
  notArrived: true,
};

/** Throws `invalid-option` if options ask for a dry run that the call would not see, because it deletes for good. */
export function refuseUnseenDryRun(options: object, advice: string): void {
  const [name] =
    Object.entries(options).find(([one, value]) => /^dry[-_]?run$/i.test(one) && value === true) ?? [];
  if (name !== undefined)
    throw invalidOption(`There is no option ${name}, so nothing was deleted. ${advice}`);
}

/** Checks the names in a filter of the quarantine. */
export const checkedFilter = (filter: QuarantineFilter): QuarantineFilter =>
  checkNames("filter.", filter, quarantineFields);

/** Checks the options of a purge, and returns the age that they name. */
export function checkedAge(options: { readonly decidedBeforeMs: number } & QueueFilter): number {
  const { decidedBeforeMs } = checkNames("purge: ", options, { ...queueFields, decidedBeforeMs: true });
  return wholeNumber("decidedBeforeMs", decidedBeforeMs, Number.NaN, 0, Number.MAX_SAFE_INTEGER);
}
