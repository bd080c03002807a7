// Carries each form out once, however often a browser sends it, and shows its first result.
import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { claimForm, resultOf, settleForm } from "../store/confirmations.ts";
import { html } from "./html.ts";
import type { Page } from "./page.ts";
import { short } from "./show.ts";
import { link, type Visit } from "./visit.ts";
import { gapNotes } from "./waiting-filter.ts";

/** What a form has done. It is stored, so it must not quote a payload or the text of a search. */
export interface FormResult {
  readonly heading: string;
  readonly notes: readonly string[];
  /** The ids of effects that may have been sent. */
  readonly doubtful?: readonly string[];
  /** The address for each label. */
  readonly links: Readonly<Record<string, string>>;
}

/** A `Page` is a refusal, after which the form can be sent again. A text is the address that shows what the form has done. */
export type FormAnswer = FormResult | Page | string;

const isFormId = (text: string | null): text is string =>
  /^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/.test(text ?? "");

/** Proxies often give up on a request after 30 seconds. */
const repeatWaitsMs = 20_000;

/** Calls `act` unless the form was sent before. Resolves with a refusal, or with the address of the result. */
export async function once(
  visit: Visit,
  form: URLSearchParams,
  act: () => Promise<FormAnswer>,
): Promise<Page | string> {
  const { store, path, query } = visit;
  const sent = form.get("form");
  const id = isFormId(sent) ? sent : randomUUID();
  const addressOf = (result: FormResult | string | undefined): string =>
    typeof result === "string"
      ? result
      : `${link(visit, path)}?${new URLSearchParams([...query, ["result", id]]).toString()}`;
  for (const end = performance.now() + repeatWaitsMs; !(await claimForm(store, id)); await sleep(100)) {
    const first = parsed(await resultOf(store, id));
    if (first !== undefined || performance.now() > end) return addressOf(first);
  }
  const answer = await act().catch(async (error: unknown) => {
    await settleForm(store, id, undefined);
    throw error;
  });
  const isRefusal = typeof answer !== "string" && "body" in answer;
  await settleForm(store, id, isRefusal ? undefined : JSON.stringify(answer));
  return isRefusal ? answer : addressOf(answer);
}

const parsed = (result: string | undefined): FormResult | string | undefined =>
  result === undefined ? undefined : (JSON.parse(result) as FormResult | string);

const unfinished: FormResult = {
  heading: "There is no result yet",
  notes: [
    "This form is still being carried out, or was interrupted. Decisions shows how far it has come. If that does not change, load the preview again for the rest.",
  ],
  links: {},
};

/** The result of the form that the address names. The rest of the address is that of the form's preview. */
export async function resultPage(visit: Visit): Promise<Page | string> {
  const { store, path, query } = visit;
  const id = query.get("result");
  const result = (isFormId(id) ? parsed(await resultOf(store, id)) : undefined) ?? unfinished;
  if (typeof result === "string") return result;
  const { heading, notes, doubtful = [], links } = result;
  const preview = new URLSearchParams([...query].filter(([name]) => name !== "result"));
  const all = {
    "Preview again": `${link(visit, path)}?${preview.toString()}`,
    ...links,
    Decisions: link(visit, "decisions"),
  };
  return {
    title: heading,
    body: html`<div class="title"${result === unfinished && html` data-live="result" data-soon`}><h1>${heading}</h1>${gapNotes(notes)}
<p class="row">${Object.entries(all).map(([label, to]) => html`<a href="${to}">${label}</a> `)}</p></div>
${doubtful.length > 0 && html`<section><h2>May have been sent</h2><ul>${doubtful.map((one) => html`<li>${short(one, 200)}</li>`)}</ul></section>`}`,
  };
}
