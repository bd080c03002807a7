import { invalidOption } from "../errors.ts";
import { showValue } from "../util/show-value.ts";
import type { Operator } from "./visit.ts";

/** Who sends a request; `undefined`: someone without access. `may`: default `read`. */
export type Who = (
  request: Request,
) => Given | undefined | null | false | Promise<Given | undefined | null | false>;

type Given = Pick<Operator, "name"> & Partial<Operator>;

/** Asks the host application. */
export async function operatorOf(request: Request, who: Who): Promise<Operator | undefined> {
  const given = await who(request);
  // An error and a function have a name too.
  if (!given || given instanceof Error || typeof given === "function") return undefined;
  const { name, may = "read" } = given;
  if (typeof name === "string" && name.trim() !== "" && ["read", "decide"].includes(may))
    return { name, may };
  throw invalidOption(
    `who must return a name, and "read" or "decide"; got ${showValue(name)} and ${showValue(may)}.`,
  );
}

/** Whether a form was sent by a page of the console. Browsers leave out the first header where there is no HTTPS. */
export function isOwnForm({ headers }: Request): boolean {
  const site = headers.get("sec-fetch-site");
  if (site !== null) return site === "same-origin";
  const origin = headers.get("origin") ?? "";
  return URL.canParse(origin) && new URL(origin).host === headers.get("host");
}
