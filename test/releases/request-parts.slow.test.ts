// Release 0.13.0 stored all but the secret parts of a request. It runs beside the release that stores only the named ones.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import * as current from "../../src/index.ts";
import { shop } from "../consumer/support.ts";
import { importReleased } from "./build-release.ts";

const released = (await importReleased("51baf43b", ["src/index.ts"])) as typeof current;
const by = { by: "ann", why: "mended" };
const listed = { keepHeaders: ["x-branch"], keepUrl: { path: false, query: ["account"] } };

const post = (url = "http://bank.test/in?account=alice&token=t"): Request =>
  new Request(url, {
    method: "POST",
    body: '{"id":"1"}',
    headers: { "x-branch": "north", "idempotency-key": '"k"' },
  });

async function stage(t: TestContext) {
  const place = await shop(t);
  const open = (release: typeof current, route: current.RouteDefinition) =>
    place.closing(release.defineConsumer({ ...place.options, routes: { bank: route } }));
  return { ...place, open };
}

const book: current.RouteDefinition["handler"] = async (_, { tx, request }) => {
  const entry = `${request!.headers.get("x-branch")} ${new URL(request!.url).searchParams.get("account")}`;
  await tx.query("insert into booking (entry) values ($1)", [entry]);
};

for (const [name, steps, booked] of [
  [
    "0.13.0 applies a webhook with the parts that we have listed",
    [
      [current, listed],
      [released, {}],
    ],
    ["north alice"],
  ],
  [
    "0.13.0 does not take the parts that we have left out for absent",
    [
      [current, {}],
      [released, {}],
    ],
    [],
  ],
  [
    "a webhook of 0.13.0 is applied with the listed parts, although it lacks its token",
    [
      [released, {}],
      [current, listed],
    ],
    ["north alice"],
  ],
] as const)
  test(name, async (t) => {
    const { open, admin, bookings } = await stage(t);
    const [first, second] = steps.map(([release, more], i) =>
      open(release, {
        webhook: { verify: false, keepFailed: true, ...more },
        format: release.formats.json({ producer: "bank", idPath: "/id", keyPath: "/id" }),
        handler: i === 0 ? () => release.quarantine("not yet") : book,
      }),
    );
    assert.equal((await first!.route("bank").fetch(post())).status, 202);
    await admin.decide("retry", (await admin.listQuarantine({}))[0]!.id, by);
    await second!.runDue({ timeLimitMs: 120_000 });
    const codes = (await admin.listQuarantine({ status: "open" })).map(({ code }) => code);
    assert.deepEqual([await bookings(), codes], [booked, booked.length === 0 ? ["not-stored"] : []]);
  });

for (const [name, releases, statuses] of [
  ["we repeat a response of 0.13.0 to an Idempotency-Key", [released, current], [201, 201, 422]],
  [
    "0.13.0 never tells the caller of our response to use a new Idempotency-Key",
    [current, released],
    [201, 503, 503],
  ],
] as const)
  test(name, async (t) => {
    const { open } = await stage(t);
    const [first, second] = releases.map((release) =>
      open(release, {
        webhook: { principal: () => ({ producer: "ann" }) },
        format: "idempotency-key",
        handler: () => new Response("paid", { status: 201 }),
      }).route("bank"),
    );
    const answers = [
      await first!.fetch(post("http://bank.test/payments")),
      await second!.fetch(post("http://bank.test/payments")),
      await second!.fetch(post("http://bank.test/refunds")),
    ];
    assert.deepEqual(
      answers.map(({ status }) => status),
      statuses,
    );
  });
