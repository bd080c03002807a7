import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { DefaultTheme } from "vitepress";
import { pageFor, replaceLinks, root } from "./links.ts";

const index = "docs/README.md";

/** Has a group for each section of the index, with the pages that the section links to. Only the first group is open. */
export function sidebar(): DefaultTheme.SidebarItem[] {
  const [, ...sections] = readFileSync(join(root, index), "utf8").split(/^## /m);
  const listed = new Set<string>();
  return sections.map((section, at) => {
    const items: DefaultTheme.SidebarItem[] = [];
    replaceLinks(index, section, ({ text, path }) => {
      const name = text.replaceAll("`", "");
      if (!listed.has(path)) items.push({ text: name[0]!.toUpperCase() + name.slice(1), link: linkTo(path) });
      listed.add(path);
      return "";
    });
    return { text: section.split("\n")[0]!, items, collapsed: at > 0 };
  });
}

const linkTo = (path: string): string => `/${pageFor(path).replace(/(?:index)?\.md$/, "")}`;
