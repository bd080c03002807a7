import assert from "node:assert/strict";
import { inboxConsole, type ConsoleOptions } from "../../src/console.ts";
import type { Store } from "../../src/store/store.ts";
import { keepLog } from "../support/log.ts";
import { hiding } from "../support/hiding.ts";
import type { Hidden } from "../../src/message/hidden.ts";

export const ann = { name: "ann", may: "decide" } as const;
const base = "http://localhost/ops/inbox";

export interface Answer {
  readonly status: number;
  readonly text: string;
  readonly location: string;
}

/** A console, asked without a server. */
export function desk(
  { store }: { readonly store: Store },
  { redact, redactHeaders, ...options }: Partial<ConsoleOptions> & Hidden = {},
) {
  const answer = inboxConsole({
    store: store.hidden && !(redact ?? redactHeaders) ? store : hiding(store, { redact, redactHeaders }),
    who: () => ann,
    basePath: "/ops/inbox",
    logger: keepLog().logger,
    ...options,
  });
  const ask = async (path: string, init?: RequestInit): Promise<Answer> => {
    const response = await answer(new Request(`${base}${path}`, init));
    return {
      status: response.status,
      text: await response.text(),
      location: response.headers.get("location") ?? "",
    };
  };
  const get = (path: string): Promise<Answer> => ask(path);
  const post = (
    path: string,
    form: Record<string, string>,
    headers: Record<string, string> = { "sec-fetch-site": "same-origin" },
  ): Promise<Answer> => ask(path, { method: "POST", body: new URLSearchParams(form), headers });
  /** Posts, and follows a redirect. */
  async function submit(path: string, form: Record<string, string>): Promise<Answer> {
    const answer = await post(path, form);
    return answer.status === 303 ? get(answer.location.slice("/ops/inbox".length)) : answer;
  }
  /** Opens a page, and returns a function that sends its first form. */
  async function preview(page: string) {
    const { text } = await get(page);
    const { path, fields } = firstForm(text);
    return Object.assign((typed: Record<string, string>) => submit(path, { ...fields, ...typed }), {
      text,
      path,
      fields,
    });
  }
  return { get, post, submit, preview };
}

function firstForm(page: string): { path: string; fields: Record<string, string> } {
  const [form = "", action = ""] = /<form [^>]*method="post" action="\/ops\/inbox([^"]*)"[^]*?<\/form>/.exec(
    page,
  )!;
  const hidden = [...form.matchAll(/type="hidden" name="([^"]*)" value="([^"]*)"/g)];
  const fields = Object.fromEntries(hidden.map(([, name = "", value = ""]) => [name, value]));
  return { path: action.replaceAll("&#38;", "&"), fields };
}

/** The address of a page's first form for many entries, and what it would send. The page must show so many. */
export async function formOf(get: (path: string) => Promise<Answer>, messages: number, page = "/problems") {
  const { text } = await get(page);
  assert.match(text, new RegExp(`Decide on ${messages === 1 ? "it" : `all ${messages}`}<`));
  const { path, fields } = firstForm(text);
  return { path, fields: { ...fields, why: "the account is there" } };
}
