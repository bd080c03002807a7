import { inboxConsole, type ConsoleOptions } from "../../src/console.ts";
import type { Store } from "../../src/store/store.ts";
import { keepLog } from "../support/log.ts";
import { until } from "../support/wait.ts";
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
    store: (redact ?? redactHeaders) ? hiding(store, { redact, redactHeaders }) : store,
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
  return {
    get: (path: string) => ask(path),
    post: (
      path: string,
      form: Record<string, string>,
      headers: Record<string, string> = { "sec-fetch-site": "same-origin" },
    ) => ask(path, { method: "POST", body: new URLSearchParams(form), headers }),
  };
}

/** The address of a page's form for many entries, and what it would send, once it shows so many. */
export async function formOf(get: (path: string) => Promise<Answer>, messages: number, page = "/problems") {
  const { text } = await until(
    () => get(page),
    ({ text }) => text.includes(`name="open" value="${messages}"`),
  );
  const [form = "", action = ""] = /<form class="panel"[^>]* action="\/ops\/inbox([^"]*)"[^]*?<\/form>/.exec(
    text,
  )!;
  const hidden = [...form.matchAll(/type="hidden" name="([^"]*)" value="([^"]*)"/g)];
  const fields = Object.fromEntries(hidden.map(([, name = "", value = ""]) => [name, value]));
  return { path: action.replaceAll("&#38;", "&"), fields: { ...fields, why: "the account is there" } };
}
