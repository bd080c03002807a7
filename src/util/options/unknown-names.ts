import { invalidOption } from "../../errors.ts";
import { refuseOption } from "./refuse-option.ts";
import { showValue } from "../show-value.ts";

/** Options that decide which messages count as the same. If one was lost to a typing error, mending that changes the ids. */
const decidesIdentity = /^(?:identity|id[A-Z].*|producer(?:Path)?|tenant.*|period|unit)$/;

/** The warning for a misspelt name that decides the ids. */
export const changesIds = "If messages were applied without it, adding it makes their copies new.";

/** Only a few formats have these options. The others have `tenantFrom`. */
const tenantPlaces = new Map([
  ["tenantPath", "path"],
  ["tenantHeader", "header"],
]);

/** Throws `invalid-option` unless `options` is an object with only the names of `known`. The error suggests the nearest name. */
export function refuseUnknownNames(path: string, options: unknown, known: object): void {
  if (typeof options !== "object" || options === null)
    refuseOption(`${path.replace(/\W+$/, "") || "This call"} needs an object of options`, options);
  for (const [name, value] of Object.entries(options))
    if (value !== undefined && !Object.hasOwn(known, name))
      throw invalidOption(
        `There is no option ${path}${showValue(name).slice(1, -1)}. ${advice(name, known)}`,
      );
}

/** For an object literal that may have members of its own: throws `invalid-option` if a name is nearly that of an option which it lacks. */
export function refuseNearNames(path: string, given: object, known: object): void {
  if (Object.getPrototypeOf(given) !== Object.prototype) return;
  for (const [name, value] of Object.entries(given) as [string, unknown][]) {
    const meant = Object.hasOwn(known, name) ? undefined : nearName(name, known);
    if (meant !== undefined && Reflect.get(given, meant) === undefined)
      refuseUnknownNames(path, { [name]: value }, known);
  }
}

/** Returns the name of `known` that this one is, or nearly is. After the first letter, one in three may differ. */
export function nearName(name: string, known: object): string | undefined {
  const { nearest, edits } = nearestName(name, known);
  return nearest[0] === name[0] && edits <= nearest.length / 3 ? nearest : undefined;
}

/** Whether names differ only by case, or by one letter that is swapped, added or missing. `shop-de` and `shop-dk`, or `t1` and `t12`, may both be real. */
export function isSlip(name: string, meant: string): boolean {
  if (name.length < 4 || name.replace(/\D/g, "") !== meant.replace(/\D/g, "")) return false;
  const letters = (word: string): string => word.toLowerCase().split("").sort().join("");
  const mayBe = Math.abs(name.length - meant.length) === 1 || letters(name) === letters(meant);
  return mayBe && editsBetween(name, meant) <= 1;
}

function advice(name: string, known: object): string {
  const place = Object.hasOwn(known, "tenantFrom") ? tenantPlaces.get(name) : undefined;
  if (place !== undefined) return `Did you mean tenantFrom: { ${place} }? ${changesIds}`;
  // The nearest name means the opposite, and would store the secrets.
  if (Object.hasOwn(known, "keepHeaders") && /^(?:secretHeaders|notSecret)$/.test(name))
    return "Remove it. A route stores no header or parameter unless it is named. List those that your handler reads in keepHeaders and keepUrl, and no secret.";
  const { nearest, edits } = nearestName(name, known);
  const longer = Object.keys(known).find((one) => one.toLowerCase().includes(name.toLowerCase()));
  if (edits > 2 && longer !== undefined) return `Did you mean ${longer}?`;
  if (edits > Math.max(name.length, nearest.length) * 0.6)
    return `The options are: ${Object.keys(known).join(", ")}.`;
  const question = `Did you mean ${nearest}?`;
  return edits <= 2 && decidesIdentity.test(nearest)
    ? `${question} It decides the ids. ${changesIds}`
    : question;
}

/** Returns the name of `known` that is most like this one, and by how many letters they differ. */
export const nearestName = (
  name: string,
  known: object,
): { readonly nearest: string; readonly edits: number } =>
  Object.keys(known)
    .map((nearest) => ({ nearest, edits: editsBetween(name.slice(0, 64), nearest) }))
    .reduce((best, other) => (other.edits < best.edits ? other : best), { nearest: "", edits: Infinity });

/** How many letters must be added, removed, changed or swapped to turn one word into the other, ignoring case. */
function editsBetween(a: string, b: string): number {
  const [from, to] = [a.toLowerCase(), b.toLowerCase()];
  let row = Array.from({ length: to.length + 1 }, (_, i) => i);
  let above = row;
  for (let i = 1; i <= from.length; i++) {
    const next = [i];
    for (let j = 1; j <= to.length; j++) {
      const change = row[j - 1]! + (from[i - 1] === to[j - 1] ? 0 : 1);
      const swap = from[i - 1] === to[j - 2] && from[i - 2] === to[j - 1] ? above[j - 2]! + 1 : Infinity;
      next.push(Math.min(change, swap, row[j]! + 1, next[j - 1]! + 1));
    }
    [above, row] = [row, next];
  }
  return row[to.length]!;
}
