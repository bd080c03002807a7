import type { DefaultTheme } from "vitepress";

/** The search runs in the browser. VitePress sends these functions there as text, so they can use nothing outside themselves. */
export const search: DefaultTheme.Config["search"] = {
  provider: "local",
  options: {
    detailedView: true,
    miniSearch: {
      options: {
        tokenize: (text: string) => text.split(/[^\p{L}\p{N}]+/u),
        // A whole question should work as a query, and "retries" should find "retried".
        processTerm: (term: string) => {
          const word = term.toLowerCase();
          const common =
            /^(?:an?|and|are|be|by|can|do|does|for|how|i|if|in|is|it|my|of|on|or|should|that|the|to|what|when|which|why|with|you|your|s|)$/;
          if (common.test(word)) return null;
          return word
            .replace(/(?<=..)ie[sd]$/, "y")
            .replace(/(?<=.[^su])s$/, "")
            .replace(/(?<=...)(?:ing|ed|e)$/, "")
            .replace(/(?<=..)([lpt])\1$/, "$1");
        },
      },
      searchOptions: {
        fuzzy: (term: string) => (term.length > 5 ? 1 : false),
        prefix: (term: string, at: number, terms: string[]) => at === terms.length - 1,
        boost: { title: 3, titles: 1.5, text: 2 },
        // Core pages come first, then other guides, and then what is generated or tells history.
        boostDocument: (id: string) => {
          if (/^\/(?:reference\/(?:api|options|cli)|repository\/|guides)/.test(id)) return 0.4;
          return /^\/[^/#]+#/.test(id) ? 1.25 : 1;
        },
      },
    },
  },
};
