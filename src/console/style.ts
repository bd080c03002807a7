/**
 * The one stylesheet. Colour means state: red needs a decision, amber waits and goes on by itself, green is done. Everything else is grey, and
 * each state has a shape and a word too.
 */
export const style = `:root {
  color-scheme: light dark;
  --page: light-dark(#fff, #101214);
  --soft: light-dark(#f6f7f8, #17191c);
  --line: light-dark(#e3e5e8, #2a2d32);
  --edge: light-dark(#858b95, #6d737d);
  --ink: light-dark(#15181d, #e9ebee);
  --dim: light-dark(#5b616b, #9ba1ab);
  --bad: light-dark(#b42318, #ff8f84);
  --wait: light-dark(#8a5300, #e9b44c);
  --good: light-dark(#12724a, #5fc796);
  --mark: light-dark(#fff1cc, #3b2f12);
  --alarm: #b42318;
  --focus: light-dark(#0b5bd3, #8ab6ff);
  --mono: ui-monospace, "SF Mono", "Cascadia Mono", Menlo, Consolas, monospace;
  font: 87.5%/1.43 system-ui, sans-serif;
  background: var(--page);
  color: var(--ink);
  -webkit-text-size-adjust: 100%;
}
*, ::before, ::after { box-sizing: border-box; }
body, h1, h2, p, dl, dd, ol, pre { margin: 0; padding: 0; }
h1 { font-size: 1.5rem; line-height: 2rem; font-weight: 600; letter-spacing: -.015em; text-wrap: balance; }
h2 { font-size: 1rem; font-weight: 600; }
small, .dim { color: var(--dim); }
small, th, dt, label { font-size: .857rem; line-height: 1.143rem; }
a { color: inherit; text-decoration: underline 1px color-mix(in srgb, currentColor 35%, transparent); text-underline-offset: .2em; }
a:hover { text-decoration-color: currentColor; }
:focus-visible { outline: 2px solid var(--focus); outline-offset: 2px; border-radius: 3px; }
code, pre, textarea { font-family: var(--mono); font-size: .893em; }
body { overflow-wrap: anywhere; }
thead, .n, dt { overflow-wrap: normal; }
time, td, dd { font-variant-numeric: tabular-nums; }
.skip:not(:focus) { position: absolute; left: -99rem; }

/* Frame */
body > header, main { max-width: 88rem; margin: auto; padding: 0 24px; }
body > header { display: flex; align-items: center; gap: 24px; height: 52px; }
body > header::after { content: ""; position: absolute; inset: 52px 0 auto; border-top: 1px solid var(--line); }
.brand { font-weight: 600; white-space: nowrap; max-width: min(16rem, 45vw); overflow: hidden; text-overflow: ellipsis; margin-right: 12px; }
.brand small { font-weight: 400; margin-left: 8px; }
nav { display: flex; gap: 20px; align-self: stretch; white-space: nowrap; }
nav a { line-height: 52px; color: var(--dim); text-decoration: none; }
nav a:hover { color: var(--ink); }
nav a[aria-current] { color: var(--ink); box-shadow: inset 0 -2px var(--ink); }
nav b { margin-left: 6px; font-size: .857rem; font-weight: 600; color: var(--bad); font-variant-numeric: tabular-nums; }
[role=search] { width: 18rem; }
.old { color: var(--wait); }
.old::after { content: " (old)"; }
.clock { margin-left: auto; color: var(--dim); white-space: nowrap; font-variant-numeric: tabular-nums; }
main { padding-block: 24px 40px; display: grid; gap: 32px; }
main > *, .split > * { min-width: 0; }
.title { display: grid; gap: 4px; }
.title p { max-width: 50rem; }
.title p:has(> .is) { padding-left: 15px; text-indent: -15px; }
.fate > .is { font-weight: 600; margin-right: 6px; }
.fate > .is.good { color: var(--good); }
.split { display: grid; grid-template-columns: minmax(0, 1fr) 21rem; gap: 40px; align-items: start; }
.split > :last-child { position: sticky; top: 24px; }
.stack { display: grid; gap: 32px; }

/* The one thing that needs somebody */
.alarm { background: var(--alarm); color: #fff; border-radius: 8px; padding: 20px 24px; display: grid; grid-template-columns: 1fr 20rem auto; gap: 16px 40px; align-items: center; }
.alarm > div { display: grid; gap: 4px; }
.alarm code { font-size: 1rem; }
.alarm figure { margin: 0; }
.alarm figcaption { display: flex; justify-content: space-between; font-size: .857rem; font-variant-numeric: tabular-nums; }
.alarm svg { width: 100%; height: 44px; }
.alarm .button { background: #fff; color: var(--alarm); border-color: #fff; }
.alarm :focus-visible { outline-color: #fff; }

/* Tables */
table { width: 100%; border-collapse: collapse; }
caption { text-align: left; }
.bar { display: flex; flex-wrap: wrap; align-items: baseline; justify-content: space-between; gap: 4px 16px; padding-bottom: 8px; }
.command > summary { color: var(--dim); font-size: .857rem; line-height: 24px; }
.bar > .command { text-align: right; }
.bar > .command[open] > code { display: block; margin-top: 0; }
.cli { color: var(--dim); user-select: all; }
.cli::before { content: "$ "; }
code.cli span + span { display: inline-block; max-width: 100%; }
th, td { text-align: left; padding: 8px 16px 8px 0; border-bottom: 1px solid var(--line); vertical-align: top; }
th:last-child, td:last-child { padding-right: 0; }
thead th { color: var(--dim); font-weight: 400; padding-block: 6px; vertical-align: bottom; }
tbody th { font-size: 1rem; line-height: inherit; font-weight: 500; }
tbody th small, td small { display: block; font-weight: 400; }
.n { text-align: right; white-space: nowrap; }
.zero { color: var(--dim); }
tr[aria-current] > * { background: var(--soft); box-shadow: 0 -1px var(--line); }
tr[aria-current] > :first-child { box-shadow: inset 3px 0 var(--ink); }
table:has(tr[aria-current]) :is(th, td):first-child { padding-left: 12px; }
tr.gone { color: var(--dim); text-decoration: line-through; }
.even { table-layout: fixed; }
.even .n { white-space: normal; }
.even thead th:nth-child(1) { width: 15%; }
.even thead th:nth-child(2) { width: 14%; }
.even thead th:nth-child(8) { width: 19%; }
.even :is(th, td):nth-child(8) { padding-left: 24px; }
.groups :is(th, td):last-child { padding-right: 12px; }
.groups thead th:nth-child(2) { width: 50%; }
.ranges { display: flex; flex-wrap: wrap; gap: 0 12px; margin-right: auto; font-size: .857rem; line-height: 24px; color: var(--dim); }
.ranges [aria-current] { color: var(--ink); font-weight: 600; text-decoration: none; }
.histories { font-size: 1rem; gap: 4px 20px; margin-top: 8px; }
.action { float: right; margin-left: 12px; color: var(--dim); }
.spark { display: block; width: 140px; max-width: 100%; height: 24px; }
.spark .line { fill: none; stroke: var(--dim); stroke-width: 1.25; vector-effect: non-scaling-stroke; }
.spark .area { fill: var(--dim); opacity: .1; }
.spark .fail { stroke: var(--bad); fill: none; }
.alarm .fail { stroke: #fff; fill: none; }
.alarm .floor { stroke: #fff; opacity: .5; }

:is(.list, .groups) td:not(.n) { min-width: 7rem; }
.list tbody th { min-width: 11rem; }
.list td.words { max-width: 30rem; }
.notes { list-style: none; margin: 0; padding: 0; border-top: 1px solid var(--line); }
.notes li { border-bottom: 1px solid var(--line); padding: 8px 0; }
.notes details[open] > * { max-width: 50rem; }
.payload { background: var(--soft); padding: 12px; max-height: 40rem; overflow: auto; }

/* State: a shape and a word */
.is::before { content: ""; display: inline-block; width: 8px; height: 8px; margin-right: 7px; border-radius: 50%; border: 1.5px solid var(--dim); }
.is.good::before { background: var(--good); border-color: var(--good); }
.is.good { color: var(--dim); }
.is.wait { color: var(--wait); }
.is.wait::before { border-color: var(--wait); }
.is.bad { color: var(--bad); }
.is.bad::before { background: var(--bad); border-color: var(--bad); border-radius: 1px; rotate: 45deg; }
.bad { color: var(--bad); }

/* Forms */
input, select, textarea, button, .button { font: inherit; color: inherit; background: var(--page); border: 1px solid var(--edge); border-radius: 6px; padding: 5px 10px; min-height: 32px; width: 100%; }
.under { padding: 8px 0 0; align-items: center; }
h2 label { font-size: 1rem; color: inherit; }
textarea { font-family: var(--mono); font-size: .893rem; line-height: 1.5; padding: 10px 12px; field-sizing: content; display: block; }
label { display: grid; gap: 4px; color: var(--dim); }
label > input, label > select { color: var(--ink); font-size: 1rem; }
::placeholder { color: var(--dim); opacity: 1; }
button, .button { width: auto; font-weight: 500; cursor: pointer; text-decoration: none; white-space: nowrap; display: inline-block; }
button:hover { border-color: var(--ink); }
button.main { background: var(--ink); color: var(--page); border-color: var(--ink); white-space: normal; }
.panel { background: var(--soft); border: 1px solid var(--line); border-radius: 8px; padding: 16px; display: grid; gap: 12px; }
.routes { margin: 4px 0 0; padding-left: 20px; }
.routes a { display: block; }
.part { display: grid; gap: 12px; }
.panel.alone { max-width: 30rem; }
.row { display: flex; flex-wrap: wrap; gap: 8px 16px; align-items: center; }
.filter { display: grid; grid-template-columns: repeat(auto-fit, minmax(9rem, 1fr)); gap: 8px 12px; align-items: end; }
.pick { display: flex; gap: 10px; }
.pick input { flex: none; width: 18px; height: 18px; min-height: 0; margin: 1px 0 0; }
.actions { background: var(--page); padding-block: 12px; }
form:has(:checked) .actions { position: sticky; bottom: 0; border-top: 1px solid var(--line); }
/* Someone who has selected entries does not mean all. */
.split:has(:checked) > .panel { visibility: hidden; }
details summary { cursor: pointer; }
details[open] > :not(summary) { margin-top: 12px; }
progress { appearance: none; width: 100%; height: 4px; display: block; margin-block: 8px 4px; border: 0; background: var(--line); }
::-webkit-progress-bar { background: var(--line); }
::-webkit-progress-value { background: var(--ink); }
::-moz-progress-bar { background: var(--ink); }
[role=alert], [role=status] { border: 1px solid var(--line); border-radius: 8px; padding: 12px 16px; }
[role=status] > p + p { margin-top: 6px; }
[role=alert] { border-color: var(--bad); }
[data-live=progress] { display: grid; gap: 8px; }
[data-live]:empty { display: none; }
.empty { border-block: 1px solid var(--line); padding: 12px 0; color: var(--dim); }
.empty b { color: var(--ink); font-weight: 500; display: block; }

/* Facts and code */
dl { display: grid; grid-template-columns: max-content 1fr; gap: 6px 16px; }
dt { color: var(--dim); line-height: 1.43rem; }
pre { white-space: pre-wrap; line-height: 1.5; }
.diff thead th { position: relative; padding-left: 24px; }
.diff td { position: relative; font: .893rem/1.5 var(--mono); padding: 0 12px 0 24px; border: 0; white-space: pre-wrap; width: 50%; }
.diff td + td { border-left: 1px solid var(--line); }
.diff tbody { background: var(--soft); }
.diff .changed td { background: var(--mark); }
del, ins { text-decoration: none; }
.diff th::before, del::before, ins::before { content: "−"; position: absolute; left: 9px; }
.diff th + th::before, ins::before { content: "+"; }

/* A message's life */
.life { list-style: none; }
.life > li { display: grid; grid-template-columns: 4.5rem 1rem 1fr; column-gap: 12px; }
.life > li > time { color: var(--dim); }
.life > li > i { position: relative; }
.life > li > i::before { content: ""; position: absolute; left: 7px; top: 0; bottom: 0; border-left: 2px solid var(--line); }
.life > li:first-child > i::before { top: 8px; }
.life > li:last-child > i::before { bottom: auto; height: 8px; }
.life > li > i::after { content: ""; position: absolute; left: 3px; top: 5px; width: 10px; height: 10px; border-radius: 50%; background: var(--page); border: 2px solid var(--dim); }
.life > .good > i::after { background: var(--good); border-color: var(--good); }
.life > .bad > i::after { background: var(--bad); border-color: var(--bad); border-radius: 1px; rotate: 45deg; }
.life > .bad { color: inherit; }
.life > .wait > i::after { border-color: var(--wait); }
.life > li > div { padding-bottom: 16px; }
.life > .gap > i::before { border-left-style: dashed; border-color: var(--wait); }
.life > .gap > i::after { display: none; }
.life > .gap > div { padding-block: 4px 20px; color: var(--wait); }
b { font-weight: 600; }

@media (max-width: 68rem) {
  .split, .alarm { grid-template-columns: minmax(0, 1fr); }
  .split > :last-child { position: static; }
  .decide-first > :last-child { order: -1; }
  body > header { flex-wrap: wrap; height: auto; gap: 0 16px; padding-top: 10px; border-bottom: 1px solid var(--line); }
  body > header::after { display: none; }
  nav { order: 3; width: 100%; height: 44px; overflow-x: auto; scrollbar-width: none; }
  nav a { line-height: 44px; }
  thead .n { white-space: normal; }
}

/* Phone: a row becomes a card, its headings move into the cells. */
@media (max-width: 44rem) {
  body > header, main { padding-inline: 16px; }
  main { padding-top: 16px; }
  nav { flex-wrap: wrap; height: auto; gap: 0 6px; justify-content: space-between; font-size: .893rem; }
  nav b { margin-left: 0; }
  [role=search] { order: 2; width: 100%; margin-top: 8px; }
  input, select, textarea { font-size: 16px !important; }
  input, select, button, .button { min-height: 40px; }
  .button { padding-top: 9px; text-align: center; }
  .alarm { padding: 16px; }
  .cards thead { position: absolute; left: -99rem; }
  .cards tbody tr { display: grid; padding: 12px 0; border-bottom: 1px solid var(--line); gap: 4px 8px; }
  .cards tbody tr > * { min-width: 0 !important; padding: 0; border: 0; text-align: left; box-shadow: none !important; }
  .even .n { display: grid; align-content: space-between; }
  .even .n::before { content: attr(data-label); display: block; color: var(--dim); font: .786rem/1.143rem system-ui, sans-serif; }
  .even tbody tr { grid-template-columns: repeat(5, minmax(min-content, 1fr)); }
  .even tbody th { grid-column: span 3; }
  .even tbody td:nth-child(2) { grid-column: span 2; justify-self: end; }
  .even tbody td:nth-child(8) { grid-column: 1 / -1; padding: 0; }
  .even td:has(> .good:only-child) { display: none; }
  .groups tbody tr { grid-template-columns: 4.75rem minmax(0, 1fr) auto; column-gap: 12px; }
  .groups tbody th { grid-column: span 2; }
  .groups td:nth-child(3) { grid-column: 2; }
  .groups tr[aria-current] { background: var(--soft); box-shadow: 0 0 0 8px var(--soft); clip-path: inset(0 -8px); }
  .list tbody tr { display: flex; flex-wrap: wrap; gap: 2px 16px; }
  .list tbody :is(th, .words) { width: 100%; }
  .list [data-label]::before { content: attr(data-label) " "; color: var(--dim); font-size: .857rem; }
  .list .zero { display: none; }
  .diff :is(tr, th, td) { display: block; width: auto; }
  .diff :is(th, td, td + td) { border: 0; }
  .diff tr:not(.changed) td + td { display: none; }
}
`;
