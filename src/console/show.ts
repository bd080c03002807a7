import { html, type Html } from "./html.ts";

/** Where counts of a page end, so that it is fast whatever the tables hold. */
export const mostCounted = 5_000;

const thousands = new Intl.NumberFormat("en-US");

/** A number for people: `4,000`, or `5,000+` where counting ended. */
export const count = (value: number, most = Infinity): string =>
  value > most ? `${thousands.format(most)}+` : thousands.format(value);

/** `1 message`, `4,000 messages`. */
export const counted = (value: number, one: string, most = Infinity): string =>
  `${count(value, most)} ${value === 1 ? one : `${one}s`}`;

const units = [
  ["d", 86_400_000],
  ["h", 3_600_000],
  ["min", 60_000],
  ["s", 1_000],
] as const;

/** A duration for people, in its largest unit: `58 min`. */
export function duration(ms: number | undefined): string {
  if (ms === undefined) return "–";
  const [name, size] = units.find(([, size]) => ms >= 2 * size) ?? ["s", 1_000];
  const value = ms / size;
  return `${value < 10 && name === "s" ? Math.round(value * 10) / 10 : Math.floor(value)}\u00a0${name}`;
}

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** A time in UTC, with the day unless it is today: `02:14`, `16 Dec 21:07`. `exact`: with seconds. */
export function clock(at: Date, today: Date, exact = false): string {
  const text = at.toISOString();
  const time = text.slice(11, exact ? 19 : 16);
  if (text.slice(0, 10) === today.toISOString().slice(0, 10)) return time;
  const year = at.getUTCFullYear() === today.getUTCFullYear() ? "" : ` ${at.getUTCFullYear()}`;
  return `${at.getUTCDate()}\u00a0${months[at.getUTCMonth()]}${year} ${time}`;
}

export const time = (at: Date, today: Date, exact = false): Html =>
  html`<time datetime="${at.toISOString()}">${clock(at, today, exact)}</time>`;

/** The start of a long text. */
export const short = (text: string, most = 200): string =>
  text.length > most ? `${text.slice(0, most)}…` : text;

/** An error that stands for many, with "…" for what is different from one to the next. */
export const shape = (error: string): string => error.replaceAll(/<(?:n|id|uuid|address)>/g, "…");

/** Why something is in quarantine, for people who do not know the codes. */
const problems: Readonly<Record<string, string>> = {
  "attempts-exhausted": "Failed every attempt",
  "handler-rejected": "Rejected by the handler",
  "payload-conflict": "Same id, different payload",
  "effect-conflict": "Same id, different payload",
  late: "May have been applied before",
  crashed: "Ended its process several times",
  "no-identity": "Without an id",
  "invalid-payload": "The payload is not valid",
  "wrong-mode": "A test event, or a live event on a test route",
  malformed: "It cannot be read",
  "destination-refused": "Refused by the destination",
};

/** A text with a capital first letter. */
export const capital = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

export const problem = (code: string): string => problems[code] ?? capital(code.replaceAll("-", " "));
