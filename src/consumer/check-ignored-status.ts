import { invalidOption } from "../errors.ts";
import { otherTypes } from "../inbox/handlers/by-type.ts";
import { ignoresType } from "../inbox/handlers/ignoring.ts";
import { toFormat } from "../message/formats/formats.ts";
import { sendersOf } from "../webhooks/http-options.ts";
import type { AnyRoute } from "./definition-rules.ts";
import type { ConsumerDefinition } from "./definition.ts";

/** Throws `invalid-option` if a route's caller acts on the answer, and the route can skip a request without saying what the caller gets then. */
export function checkIgnoredStatus(route: AnyRoute, consumer: Pick<ConsumerDefinition, "protect">): void {
  const { webhook, format } = route;
  if (webhook?.keepFailed !== false || webhook.ignoredStatus !== undefined) return;
  if (format === undefined || format === "idempotency-key") return;
  const cause = causeOf(route, consumer);
  // Vendors switch off an endpoint that keeps failing, so their events get a 2xx.
  if (cause === undefined || sendersOf(webhook, toFormat(format)).length > 0) return;
  throw invalidOption(
    `The caller acts on your answer, and ${cause} can skip its request. Add one of these lines to webhook:\n` +
      "  ignoredStatus: 422, // Tell the caller that nothing was done.\n" +
      "  ignoredStatus: 204, // Let the caller go on, as if the request had been applied.",
  );
}

function causeOf(route: AnyRoute, consumer: Pick<ConsumerDefinition, "protect">): string | undefined {
  if (route.ignore !== undefined) return "ignore";
  if (ignoresType(route.handler, otherTypes)) return 'others: "ignore"';
  return (route.protect ?? consumer.protect)?.kind === "versions" ? "versions()" : undefined;
}
