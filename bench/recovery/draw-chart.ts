import { show } from "../turns/report.ts";
import type { Course, Timeline } from "./backlog-course.ts";

const [width, height] = [720, 360];
const plot = { left: 60, right: 610, top: 64, bottom: 310 };
const ink = "#24292f";
const strokes = [
  { color: "#0969da", dashes: "none" },
  { color: "#bc4c00", dashes: "7 4" },
];

/** Returns round numbers from 0 to at least `most`. */
function ticksTo(most: number): number[] {
  const unit = 10 ** Math.floor(Math.log10(Math.max(most, 6) / 6));
  const step = unit * [1, 2, 5, 10].find((factor) => 6 * factor * unit >= most)!;
  return Array.from({ length: Math.ceil(most / step) + 1 }, (_, at) => at * step);
}

const escaped = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

const label = (text: string, [x, y]: [number, number], attributes = ""): string =>
  `<text x="${x}" y="${y}" ${attributes}>${escaped(text)}</text>`;

/** Returns an SVG image with a line for each course. Its white background keeps it readable on a dark page. */
export function drawChart(courses: readonly Course[], timeline: Timeline, caption: string): string {
  const counts = ticksTo(
    Math.max(1, ...courses.flatMap(({ points }) => points.map(({ backlog }) => backlog))),
  );
  const x = (second: number): number =>
    Math.round(plot.left + ((plot.right - plot.left) * second) / timeline.end);
  const y = (count: number): number =>
    Math.round(plot.bottom - ((plot.bottom - plot.top) * count) / counts.at(-1)!);
  const title = "Backlog through an outage, in messages";
  const centered = 'text-anchor="middle"';

  const ends = courses.map(({ points }) => y(points.at(-1)!.backlog) + 4);
  // The names of two lines that end together must not cover each other.
  if (ends.length > 1 && Math.abs(ends[0]! - ends[1]!) < 16) ends[1] = ends[0]! - 16;
  const lines = courses.flatMap(({ name, points }, at) => {
    const { color, dashes } = strokes[at]!;
    const path = points.map(({ second, backlog }) => `${x(second)},${y(backlog)}`).join(" ");
    return [
      `<polyline points="${path}" fill="none" stroke="${color}" stroke-width="2.5" stroke-dasharray="${dashes}"/>`,
      label(name, [plot.right + 8, ends[at]!], `fill="${color}" font-weight="bold"`),
    ];
  });

  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img" font-family="sans-serif" font-size="13" fill="${ink}">`,
    `<title>${title}</title>`,
    `<rect width="${width}" height="${height}" rx="6" fill="#ffffff"/>`,
    label(title, [16, 26], 'font-size="16" font-weight="bold"'),
    label(caption, [16, 46]),
    `<rect x="${x(timeline.down)}" y="${plot.top}" width="${x(timeline.up) - x(timeline.down)}" height="${plot.bottom - plot.top}" fill="#eaeef2"/>`,
    label("outage", [x((timeline.down + timeline.up) / 2), plot.top + 18], centered),
    ...counts.flatMap((count) => [
      `<path d="M${plot.left} ${y(count)}H${plot.right}" stroke="#d0d7de"/>`,
      label(show(count), [plot.left - 8, y(count) + 4], 'text-anchor="end"'),
    ]),
    ...ticksTo(timeline.end)
      .filter((second) => second <= timeline.end)
      .map((second) => label(show(second), [x(second), plot.bottom + 20], centered)),
    label("seconds", [x(timeline.end / 2), plot.bottom + 40], centered),
    ...lines,
    "</svg>\n",
  ].join("\n");
}
