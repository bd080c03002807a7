import { shortCommand, type CommandLine } from "./command-line.ts";
import { html, type Html } from "./html.ts";
import { clock, count, mostCounted } from "./show.ts";
import { link, type Visit } from "./visit.ts";

/** What a page shows inside the frame that all pages share. */
export interface Page {
  /** For the browser's tab. */
  readonly title: string;
  /** Which of the links above is this one. */
  readonly tab?: string | undefined;
  readonly body: Html;
  /** Default 200. */
  readonly status?: number | undefined;
}

const tabs = {
  "": "Overview",
  problems: "Problems",
  waiting: "Waiting",
  history: "History",
  retention: "Retention",
  decisions: "Decisions",
};

/** The whole document. What has `data-live` is refreshed by the script. */
export function documentOf(visit: Visit, { title, tab, body }: Page): string {
  const open = visit.queues.reduce((sum, { quarantined }) => sum + quarantined, 0);
  const badge = html` <b>${count(open, mostCounted)}</b>`;
  const tabLink = ([to, text]: readonly [string, string]): Html =>
    html`<a href="${link(visit, to)}"${tab === to && html` aria-current="page"`}>${text}${to === "problems" && open > 0 && badge}</a>`;
  return frame(visit, {
    title,
    body,
    nav: html`<nav aria-label="Main" data-live="nav">${Object.entries(tabs).map(tabLink)}</nav>`,
    search: html`<form role="search" action="${link(visit, "search")}"><input type="search" name="q" aria-label="Search for an id, or a text in a payload" placeholder="Any id, or text in a payload" maxlength="1024" required></form>`,
  });
}

/** What stands around the body of a page. */
interface Frame extends Pick<Page, "title" | "body"> {
  readonly nav?: Html;
  readonly search: Html;
}

/** A document with the header and the style that all have. */
export function frame(
  place: Pick<Visit, "basePath" | "now" | "title" | "schemasPath">,
  { title, body, nav, search }: Frame,
): string {
  const { now, title: system, schemasPath } = place;
  return html`<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width">
<title>${title} · ${system !== "" && `${system} · `}inbox</title>
<link rel="icon" href="data:,">
<link rel="stylesheet" href="${link(place, "style.css")}">
<script src="${link(place, "script.js")}" defer></script>
</head>
<body>
<a class="skip" href="#main">Skip to content</a>
<header>
<div class="brand">${schemasPath === undefined ? "inbox" : html`<a href="${schemasPath}">All schemas</a>`} <small>${system}</small></div>
${nav}
<div class="clock"><span data-live="clock"><time datetime="${now.toISOString()}">${clock(now, now, true)}</time> UTC</span> <a href="">Refresh</a></div>
${search}
</header>
<main id="main">
${body}
</main>
</body>
</html>
`.text;
}

/** A heading with the command that shows the same. */
export const bar = (heading: string | Html, command?: CommandLine): Html =>
  html`<div class="bar"><h2>${heading}</h2>${command && html` ${shortCommand(command)}`}</div>`;

/** A state: a shape, a colour and a word. `bad` needs a decision, `wait` goes on by itself, `good` is done. */
export const is = (kind: "" | "bad" | "wait" | "good", text: string): Html =>
  html`<span class="is ${kind}">${text}</span>`;

/** A sentence in place of what is missing: what is true, and what happens next. */
export const empty = (fact: string, next = ""): Html => html`<p class="empty"><b>${fact}</b> ${next}</p>`;

/** Says first what did not happen. */
export const refusal = (what: string, why: string): Html =>
  html`<p role="alert">${is("bad", "")}<b>${what}</b> ${why}</p>`;

/** A page with a heading and a sentence. */
export const notice = (status: number, heading: string, text: string): Page => ({
  title: heading,
  status,
  body: html`<div class="title"><h1>${heading}</h1><p>${text}</p></div>`,
});

/** Names and what they stand for. Those without a value are left out. */
export const facts = (rows: readonly (readonly [string, Html | string | undefined])[]): Html =>
  html`<dl>${rows.map(([name, value]) => value !== undefined && value !== "" && html`<dt>${name}</dt><dd>${value}</dd>`)}</dl>`;
