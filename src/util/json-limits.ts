import { getHeapStatistics } from "node:v8";

/** The limits grow with the heap, so that a process refuses only a text that it could hardly hold. */
const factor = Math.max(1, Math.floor(getHeapStatistics().heap_size_limit / 2 ** 29));

/** The most objects and arrays in one JSON text. A parsed `{}` takes 64 bytes. */
export const maxJsonContainers: number = 1_000_000 * factor;

/** The most items and members in one JSON text. */
export const maxJsonValues: number = 4_000_000 * factor;

/** The most members of one object, each of which takes some 200 bytes. */
export const maxJsonMembers: number = 250_000 * factor;

/** Says which limit a JSON text is over, without parsing it. `JSON.parse` would end the process when it runs out of memory. */
export function jsonExcess(text: string): string | undefined {
  if (text.length <= maxJsonContainers) return undefined;
  const over = (most: number, what: string): string =>
    `it has over ${most} ${what}, which is the limit for this process's heap (--max-old-space-size)`;
  const outerMembers: number[] = [];
  let [containers, commas, members] = [0, 0, 0];
  for (let at = 0; at < text.length; at++) {
    const sign = text[at];
    if (sign === '"') {
      while (++at < text.length && text[at] !== '"') if (text[at] === "\\") at++;
    } else if (sign === "{" || sign === "[") {
      if (++containers > maxJsonContainers) return over(maxJsonContainers, "objects and arrays");
      outerMembers.push(members);
      members = 0;
    } else if (sign === "}" || sign === "]") members = outerMembers.pop() ?? 0;
    else if (sign === "," && ++commas >= maxJsonValues) return over(maxJsonValues, "values");
    else if (sign === ":" && ++members > maxJsonMembers) return over(maxJsonMembers, "members in one object");
  }
  return undefined;
}
