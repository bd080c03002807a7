const mostTexts = 512;
const longestText = 4_000;

/** Remembers what `read` says about texts that come again and again, such as statements. Its memory is bounded. */
export function byText<Facts extends object>(read: (text: string) => Facts): (text: string) => Facts {
  const known = new Map<string, Facts>();
  return (text) => {
    let facts = known.get(text);
    if (facts !== undefined) return facts;
    facts = read(text);
    if (known.size >= mostTexts) known.clear();
    if (text.length <= longestText) known.set(text, facts);
    return facts;
  };
}
