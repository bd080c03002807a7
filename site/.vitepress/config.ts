import { slug } from "github-slugger";
import { defineConfig, type MarkdownRenderer } from "vitepress";
import { pagesFolder, writePages } from "./pages.ts";
import { search } from "./search.ts";
import { sidebar } from "./sidebar.ts";

writePages();

export default defineConfig({
  title: "transactional-inbox",
  description: "Effects in PostgreSQL applied once for each message, however often the broker delivers it.",
  srcDir: pagesFolder,
  outDir: "dist",
  cacheDir: ".cache/vite",
  // Without an icon, browsers ask for /favicon.ico.
  head: [["link", { rel: "icon", href: "data:," }]],
  ignoreDeadLinks: "localhostLinks",
  markdown: {
    // The pages are written for GitHub: the same anchors, and no syntax that only VitePress has.
    anchor: { slugify: slug },
    attrs: { disable: true },
    html: false,
    languageAlias: { mjs: "js" },
    config: keepBracesAsText,
  },
  // The search index is one large file, which loads only when the search opens.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: { sidebar: sidebar(), search, outline: [2, 3] },
});

/** Vue would run whatever stands between double braces. */
function keepBracesAsText({ renderer: { rules } }: MarkdownRenderer): void {
  for (const name of ["text", "code_inline"]) {
    const render = rules[name]!;
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
}
