import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { chromium, type Browser } from "playwright-core";
import { toNodeListener } from "../../src/http.ts";
import { inboxConsole, type ConsoleOptions, type ConsumerConsoleOptions } from "../../src/console.ts";
import { onTestEnd, type Scope } from "../support/cleanup.ts";

export const chromiumPath = "/usr/bin/chromium";

/** Chromium, as the system has it. */
export async function openBrowser(t: Scope): Promise<Browser> {
  const browser = await chromium.launch({
    executablePath: chromiumPath,
    args: ["--no-sandbox", "--disable-gpu"],
  });
  onTestEnd(t, () => browser.close());
  return browser;
}

type Answerer = (request: Request) => Promise<Response>;

/** A console on a port of this machine. `around` stands before it, as a proxy would. */
export async function serveConsole(
  t: Scope,
  options: ConsoleOptions | ConsumerConsoleOptions,
  around = (pages: Answerer): Answerer => pages,
): Promise<string> {
  const server = createServer(toNodeListener(around(inboxConsole(options))));
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestEnd(t, () => {
    server.closeAllConnections();
    server.close();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}${options.basePath ?? ""}`;
}

/** The pages of a console, by the names of their pictures. */
export const pagesOf = (entry: string): Readonly<Record<string, string>> => ({
  overview: "/",
  problems: "/problems",
  entry: `/entry/${entry}`,
  entries: "/entries?consumer=accounting",
  consumer: "/consumer?consumer=accounting",
  try: "/try?destination=email",
  message: "/message?consumer=accounting&producer=shop&id=pay-1",
  search: "/search?q=cust-2093",
  waiting: "/waiting?destination=email",
  history: "/history",
  retention: "/retention",
  decisions: "/decisions",
});

export const looks = {
  light: { colorScheme: "light", viewport: { width: 1360, height: 860 } },
  dark: { colorScheme: "dark", viewport: { width: 1360, height: 860 } },
  phone: { colorScheme: "light", viewport: { width: 390, height: 800 } },
} as const;
