// Every page and form of the console, without a server between.
import { inboxConsole } from "transactional-inbox/console";
import { prometheus } from "transactional-inbox/prometheus";
import { identityDigest } from "../../src/message/identity.ts";
import { derivedEffectId } from "../../src/outbox/effect-id.ts";
import type { Interface, Side } from "./side.ts";
import { withSchedule } from "./with-schedule.ts";

/** Resolves with the body of the answer. Rejects unless that is a page or a redirect. */
async function request({ shop }: Side, path: string, form?: URLSearchParams): Promise<string> {
  const answer = inboxConsole({ consumer: shop, who: () => ({ name: "operator", may: "decide" }) });
  const post = form && { method: "POST", body: form, headers: { "sec-fetch-site": "same-origin" } };
  const response = await answer(new Request(new URL(path, "http://127.0.0.1"), post));
  const body = await response.text();
  if (response.status < 400) return body;
  throw new Error(`It got ${response.status}: ${body.replace(/^.*<main|<[^>]*>/gs, " ").slice(0, 500)}`);
}

const page = (path: string): Interface => ({
  name: `GET ${path}`,
  run: (side) => side.measure(async () => void (await request(side, path))),
});

const unescape = (html: string): string =>
  html.replace(/&#(\d+);/g, (_, code: string) => String.fromCharCode(Number(code)));

/** Loads a preview, fills in its first form as an operator would, and measures the confirmation. */
const form = (path: string): Interface => ({
  name: `POST ${path}`,
  once: true,
  async run(side) {
    const [html, action] =
      /<form[^>]* method="post" action="([^"]*)".*?<\/form>/s.exec(await request(side, path)) ?? [];
    if (html === undefined) throw new Error("The page has no form.");
    const fields = new URLSearchParams();
    for (const [, name, value] of html.matchAll(/ name="([^"]+)" value="([^"]*)"/g))
      fields.append(name!, unescape(value!));
    fields.set("why", "benchmark");
    fields.set("confirm", /To confirm, type (\d+)/.exec(html)?.[1] ?? "");
    return side.measure(async () => void (await request(side, unescape(action!), fields)));
  },
});

const emailId = derivedEffectId(
  identityDigest("shop", { tenant: "tenant-4", producer: "web", id: "applied-4" }),
  1,
);
const cancelPath = `/cancel?destination=email&producer=shop&tenant=tenant-4&id=${emailId}`;

/** The page needs a relay. A real one would work off the backlog, so only its row is there. */
const tryPage: Interface = {
  name: "GET /try?destination=email",
  async run(side) {
    await side.pool.query(
      "insert into inbox.worker (id, queue, lease_until) values (gen_random_uuid(), '>email', now() + interval '1 hour')",
    );
    return page("/try?destination=email")
      .run(side)
      .finally(() => side.pool.query("delete from inbox.worker"));
  },
};

export const pages: readonly Interface[] = [
  ...[
    "/",
    "/consumer?consumer=shop",
    "/problems",
    "/entries",
    "/entry/7",
    "/search?q=applied-7",
    "/message?consumer=shop&producer=web&tenant=tenant-7&id=applied-7",
    "/waiting?consumer=shop",
    "/waiting?destination=email",
    "/waiting?consumer=shop&text=absent",
    "/history?consumer=shop",
    "/history?destination=warehouse",
    "/history?consumer=shop&text=absent",
    "/key?consumer=shop&key=cart-7&tenant=tenant-7",
    "/tenant?tenant=tenant-7",
    "/resend?destination=warehouse&consumer=shop&tenant=tenant-7",
    "/scheduled?destination=email",
    "/cancel-matching?destination=email",
    "/give-up?consumer=shop",
    "/pause?consumer=shop",
    "/retention",
    "/decisions",
  ].map(page),
  { ...page(cancelPath), name: "GET /cancel?destination=email&id=…" },
  tryPage,
  withSchedule(page("/end-schedule?consumer=shop&route=nightly")),
  {
    name: "a scrape of Prometheus",
    async run(side) {
      const metrics = prometheus({ store: await side.shop.store() });
      return side.measure(async () => void (await metrics.page()));
    },
  },
];

/** Forms that change a few rows. */
export const forms: readonly Interface[] = [
  ...[
    "/entry/11",
    "/entries?consumer=shop&key=cart-13",
    "/resend?destination=warehouse&consumer=shop&key=cart-12",
    "/cancel-matching?destination=email&key=cart-12&count=all",
    "/give-up?consumer=shop&key=cart-61&count=all",
  ].map(form),
  { ...form(cancelPath), name: "POST /cancel?destination=email&id=…" },
];
