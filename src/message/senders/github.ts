import { formPayload } from "../form-payload.ts";
import { inHeader } from "../formats/identified-by.ts";
import { isFault, refused, type Format, type RawDelivery, type Why } from "../formats/format.ts";
import { headerValue, optionalHeader } from "../formats/header-value.ts";
import { firstId, readHeaders } from "../formats/id-in-header.ts";
import { joinName } from "../formats/join-name.ts";
import { noted } from "../formats/notes.ts";
import { checkProducerOption, type ProducerOption } from "../formats/producer.ts";
import { withParts } from "../formats/parts.ts";
import type { SenderDefinition } from "./sender.ts";
import { after, anyMatches, hmac } from "./signatures.ts";

/**
 * GitHub (docs.github.com, "Validating webhook deliveries"): `X-Hub-Signature-256: sha256=HEX`, HMAC-SHA256 over the body. The body is JSON,
 * or a form with the JSON in `payload`. Neither a time nor the id is signed, so only TLS protects against replays.
 */
export const github: SenderDefinition = {
  name: "github",
  format: ({ producer }) => formatOf({ producer }, "json"),
  verify: ({ headers, body }, { secret }) =>
    anyMatches(after("sha256=", [headers.get("x-hub-signature-256") ?? ""]), "hex", hmac(secret, "", body)),
  sign: ({ body }, { secret }) => ({
    headers: { "x-hub-signature-256": `sha256=${hmac(secret, "", body).toString("hex")}` },
  }),
  signatureHeaders: ["x-hub-signature-256"],
  keepHeaders: [
    "user-agent",
    "x-github-delivery",
    "x-github-event",
    "x-github-hook-id",
    "x-github-hook-installation-target-id",
    "x-github-hook-installation-target-type",
    "x-github-enterprise-host",
    "x-github-enterprise-version",
  ],
  repeats: false,
  timeoutMs: 10_000,
  maxBodyBytes: 25 * 1_048_576,
};

/**
 * GitHub webhooks. `X-GitHub-Delivery` is the event's id. Several hooks receive the same event with the same id, so the
 * hook (`X-GitHub-Hook-ID`) is part of the producer.
 *
 * The default producer is `github`. The key is the repository's id, or else that of the installation or organization.
 *
 * @remarks
 * If the hook posts a form, the payload stays the form, and `message.json()` and `validate` read the JSON in it. The
 * preset `github` makes that JSON the payload instead.
 */
export const githubFormat = (options: ProducerOption = {}): Format => formatOf(options, "form");

/** `payloadOfForm`: what the payload of a form is. Handlers of the format `github` may parse the form themselves, so that format keeps it. */
function formatOf(options: ProducerOption, payloadOfForm: "form" | "json"): Format {
  checkProducerOption("github", options);
  const why: Why = {
    identity:
      "the X-GitHub-Delivery header, which a redelivery repeats, in the name of the hook (X-GitHub-Hook-ID)",
    payload: "the body, byte for byte, as it was signed",
    key: "the id of the repository, else that of the installation or the organisation",
    time: "none",
  };
  return withParts(options, {
    name: "github",
    identifiedBy: {
      id: inHeader("x-github-delivery"),
      producer: `${options.producer ?? "github"} (with the hook's id)`,
    },
    findsKey: true,
    idsPerEndpoint: true,
    identityHeaders: ["x-github-delivery", "x-github-hook-id"],
    read(delivery) {
      const hook = headerValue(delivery.headers, "x-github-hook-id");
      const producer = options.producer ?? "github";
      if (isFault(hook)) return refused(delivery, hook, { producer });
      const json = formPayload(delivery.body);
      const asJson = json === undefined ? delivery : { ...delivery, body: json };
      const items = readHeaders(payloadOfForm === "json" ? asJson : delivery, ["x-github-delivery"], why, {
        producer: hook === undefined ? producer : joinName([producer, hook]),
        formerProducer: producer,
        key: githubKey(asJson),
        type: optionalHeader(delivery.headers, "x-github-event"),
      });
      return noted(items, { otherPayloads: () => [delivery.body ?? "", ...bothContentTypes(asJson)] });
    },
  });
}

/** A redelivery has the content type that the hook has by then. Encoders differ on `*` and `~`. */
function bothContentTypes({ body }: RawDelivery): readonly string[] {
  const payload = Buffer.from(body ?? "").toString();
  const form = new URLSearchParams({ payload }).toString();
  const withTilde = form.replaceAll("%7E", "~");
  return [payload, form, withTilde, withTilde.replaceAll("*", "%2A")];
}

const githubObjects = [
  "/repository/id",
  "/installation/id",
  "/organization/id",
  "/marketplace_purchase/account/id",
];

/** The target of a hook is a key only if it is a repository, or if the event is about the organisation itself. An app has one for all its customers. */
function githubKey(delivery: RawDelivery): string | undefined {
  const target = optionalHeader(delivery.headers, "x-github-hook-installation-target-id");
  const kind = optionalHeader(delivery.headers, "x-github-hook-installation-target-type");
  if (kind === "repository" && target !== undefined) return target;
  return (
    firstId(delivery, githubObjects) ?? (kind === undefined || kind === "organization" ? target : undefined)
  );
}
