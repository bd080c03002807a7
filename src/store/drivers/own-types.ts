/** Reads a value as the server prints it. */
export type Parser = (text: string) => unknown;

const asText: Parser = (text) => text;
const asJson: Parser = (text): unknown => JSON.parse(text);

const parsers: Readonly<Record<number, Parser>> = {
  16: (text) => text === "t",
  17: asBytes,
  19: asText, // name
  20: asText, // bigint
  21: Number,
  23: Number,
  25: asText,
  26: Number, // oid
  114: asJson,
  700: Number,
  701: Number,
  1043: asText, // varchar
  1184: asTime,
  1700: asText, // numeric
  2950: asText, // uuid
  3802: asJson,
};

/**
 * How the inbox reads a column of its own statements, by the id of its type. The parsers of the driver belong to the application, which may
 * want times as text, or bigints as numbers.
 */
export const ownParser = (typeId: number): Parser | undefined => parsers[typeId];

function asBytes(text: string): Buffer {
  if (text.startsWith("\\x")) return Buffer.from(text.slice(2), "hex");
  // bytea_output = escape
  const unescaped = text.replace(/\\(\\|[0-7]{3})/g, (_, code: string) =>
    code === "\\" ? code : String.fromCharCode(parseInt(code, 8)),
  );
  return Buffer.from(unescaped, "latin1");
}

const isoTime = /^(\d{4,})-(\d\d)-(\d\d) (\d\d):(\d\d):(\d\d)(?:\.(\d{1,3})\d*)?([+-])([\d:]+)( BC)?$/;

function asTime(text: string): Date | number {
  if (text.endsWith("infinity")) return text.startsWith("-") ? -Infinity : Infinity;
  const parts = isoTime.exec(text);
  if (parts === null) throw new Error(`The time "${text}" is not in the ISO style. Did DateStyle change?`);
  const [, year, month, day, hour, minute, second, fraction = "", sign, zone = "", bc] = parts;
  const offset = zone.split(":").reduce((sum, part, i) => sum + Number(`${sign}${part}`) * 60 ** (2 - i), 0);
  const time = new Date(0);
  time.setUTCFullYear(bc === undefined ? Number(year) : 1 - Number(year), Number(month) - 1, Number(day));
  time.setUTCHours(Number(hour), Number(minute), Number(second) - offset, Number(fraction.padEnd(3, "0")));
  return time;
}
