import { slug } from "github-slugger";
import { defineConfig, type MarkdownRenderer } from "vitepress";
import { pagesFolder, writePages } from "./pages.ts";
import { search } from "./search.ts";
import { sidebar } from "./sidebar.ts";

writePages();

export default defineConfig({
  title: "transactional-inbox",
  description:
    "Stores each message's id in the same PostgreSQL transaction as your change, so a second delivery changes nothing.",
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
    config: (markdown) => markdown.use(keepBracesAsText).use(markLongCode).use(markTypeOfOption),
  },
  // The search index is one large file, which loads only when the search opens.
  vite: { build: { chunkSizeWarningLimit: 2_000 } },
  themeConfig: {
    nav: [
      { text: "Tutorial", link: "/tutorial" },
      { text: "Guides", link: "/guides" },
      { text: "Options", link: "/reference/options" },
      { text: "Commands", link: "/reference/cli" },
    ],
    sidebar: sidebar(),
    search,
    outline: [2, 3],
  },
});

/** Vue would run whatever stands between double braces. */
function keepBracesAsText({ renderer: { rules } }: MarkdownRenderer): void {
  for (const name of ["text", "code_inline"]) {
    const render = rules[name]!;
    rules[name] = (...args) => render(...args).replaceAll("{{", "&#123;&#123;");
  }
}

/** A long name may break anywhere, so that it does not push a table's last column off the page. */
function markLongCode({ renderer: { rules } }: MarkdownRenderer): void {
  const render = rules["code_inline"]!;
  rules["code_inline"] = (tokens, at, ...rest) => {
    if (/\S{25}/.test(tokens[at]!.content)) tokens[at]!.attrSet("class", "long");
    return render(tokens, at, ...rest);
  };
}

/** In a heading such as `RouteDefinition.handler`, the type's name is faint, and the outline leaves it out. */
function markTypeOfOption({ renderer: { rules } }: MarkdownRenderer): void {
  const render = rules["text"]!;
  rules["text"] = (tokens, at, ...rest) => {
    const html = render(tokens, at, ...rest);
    const isHeading = tokens.some((token) => token.attrGet("class") === "header-anchor");
    return isHeading ? html.replace(/^[A-Z]\w+\.(?=[\w.]+$)/, '<span class="ignore-header">$&</span>') : html;
  };
}
