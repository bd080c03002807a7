import { html, type Html, type Part } from "./html.ts";

export interface Row {
  /** In the order of the columns. */
  readonly cells: readonly Part[];
  /** The script refreshes the row, and finds it by this name. */
  readonly live?: string;
  /** Whether the rest of the page is about this row. */
  readonly current?: boolean;
}

export interface TableOptions {
  /** How rows become cards on a phone: see the style. Default: `list`. */
  readonly kind?: "even" | "groups" | "list";
  readonly heading: Html;
  /** The names of the columns, each with its class: `n` for numbers, `words` for long texts. */
  readonly columns: Readonly<Record<string, "" | "n" | "words">>;
  /** The column that names the row. Default: the first. */
  readonly header?: number;
  readonly rows: readonly Row[];
  /** Stands below the heading if there are no rows. Default: the table is left out. */
  readonly none?: Html;
}

/** A table with a heading. Zeros are dimmed, so what is not zero stands out. */
export function table({
  kind = "list",
  heading,
  columns,
  header = 0,
  rows,
  none,
}: TableOptions): Html | false {
  if (rows.length === 0) return none !== undefined && html`<section>${heading}${none}</section>`;
  const named = Object.entries(columns);
  const cell = (part: Part, at: number): Html => {
    const [name, type] = named[at]!;
    const nothing = part === "0" || part === "–";
    if (at === header) return html`<th scope="row">${part}</th>`;
    return html`<td class="${type}${nothing && " zero"}" data-label="${name}">${part}</td>`;
  };
  const row = ({ cells, live, current }: Row): Html =>
    html`<tr${live !== undefined && html` data-live="${live}"`}${current && html` aria-current="true"`}>${cells.map(cell)}</tr>`;
  return html`<table class="cards ${kind}"><caption>${heading}</caption>
<thead><tr>${named.map(([name, type]) => html`<th scope="col" class="${type}">${name}</th>`)}</tr></thead>
<tbody>${rows.map(row)}</tbody></table>`;
}
