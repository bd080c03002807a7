import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./links.ts";

/** What VitePress shows at the top of the home page. */
export const homeFront = {
  layout: "home",
  search: false,
  hero: {
    text: "The broker delivers twice. PostgreSQL changes once.",
    tagline:
      "The inbox pattern for Node.js. Each message's id is stored in the same transaction as your changes, so a redelivery changes nothing.",
    actions: [
      { theme: "brand", text: "Start the tutorial", link: "/tutorial" },
      { theme: "alt", text: "What is guaranteed", link: "/guarantees" },
      { theme: "alt", text: "All guides", link: "/guides" },
    ],
  },
  features: [
    {
      title: "Webhooks and brokers",
      details:
        "Receive signed webhooks, or read from Kafka, RabbitMQ, NATS, SQS and Pub/Sub. One module declares them all.",
      link: "/consumer",
    },
    {
      title: "Retries and quarantine",
      details:
        "A message that keeps failing waits until someone retries, repairs or discards it. Other keys continue.",
      link: "/quarantine",
    },
    {
      title: "An outbox, timers and schedules",
      details:
        "Emails and API calls are sent after the commit, with a stable id. Reminders and nightly jobs commit once with their work.",
      link: "/outbox",
    },
  ],
};

const shownSections = ["A service for Stripe", "A service for Kafka", "Limits", "Speed"];

/** The rest of the home page. It comes from the README, whose programs are tested. */
export function homeMarkdown(): string {
  const sections = readFileSync(join(root, "README.md"), "utf8").split(/^(?=## )/m);
  return shownSections
    .map((title) => {
      const section = sections.find((text) => text.startsWith(`## ${title}\n`));
      if (section === undefined) throw new Error(`The home page needs the README's section "${title}".`);
      return section;
    })
    .join("");
}
