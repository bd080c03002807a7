import { readdirSync, readFileSync } from "node:fs";
import { posix } from "node:path";
import { checks } from "../src/doctor/all-checks.ts";
import { markdownTable } from "./markdown-table.ts";

const read = (path: string): string => readFileSync(new URL(`../${path}`, import.meta.url), "utf8");

/** A doc comment, and the code of the check below it. */
const describedCheck = /^ {2}\/\*\*((?:(?!\*\/)[^])*)\*\/\n {2}"?([a-z-]+)"?: \(/gm;

/** Returns the comment of each check in `src/doctor/*-checks.ts`, by its code. */
function readComments(): ReadonlyMap<string, string> {
  const found = readdirSync(new URL("../src/doctor", import.meta.url))
    .filter((name) => name.endsWith("-checks.ts"))
    .flatMap((name) => [...read(`src/doctor/${name}`).matchAll(describedCheck)]);
  return new Map(found.map(([, text = "", code = ""]) => [code, text.replaceAll(/\n *\*/g, " ").trim()]));
}

const withLinks = (text: string): string =>
  text.replaceAll(
    /docs\/[\w/-]+\.md/g,
    (path) => `[${posix.basename(path, ".md")}](${posix.relative("docs/operations", path)})`,
  );

/** The page is written by hand above this heading. */
const heading = "## Findings";

/** Returns the text of `docs/operations/findings.md`, with a row for each check. Throws if a check has no comment. */
export function findingsDocument(): string {
  const comments = readComments();
  const rows = Object.keys(checks).map((code) => {
    const comment = comments.get(code);
    if (comment === undefined)
      throw new Error(`The check ${code} in src/doctor needs a doc comment that says what it finds.`);
    return [`\`${code}\``, withLinks(comment)];
  });
  return [
    read("docs/operations/findings.md").split(`\n${heading}\n`)[0],
    heading,
    "",
    "`npm run docs` writes this table from the checks in `src/doctor`.",
    "",
    ...markdownTable(["code", "what was found"], rows),
  ].join("\n");
}
