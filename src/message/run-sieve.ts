// Ids, hashes and long words look like Base64 or hex digits, so nearly every payload has runs that stand for noise. Reading them with
// `runReader` would take most of a search's time. This sieve rules out the plain cases, without a string or a Buffer for each run.
import { isPacked, shortestDocument } from "./encoded-runs.ts";

/** For each byte of a run: its value in Base64, and above it a bit for each class that it is in. */
const classes = [/[A-Z]/, /[a-z]/, /[_-]/, /[^\da-f]/i, /./];
const [upper, lower, dash, notHex] = [1 << 6, 1 << 7, 1 << 8, 1 << 9];
const digits = Int32Array.from({ length: 256 }, (_, code) => {
  const one = String.fromCharCode(code);
  if (!/[\w+/-]/.test(one)) return 0;
  const value = Buffer.from(`AAA${one}`, "base64")[2]!;
  return classes.reduce((all, kind, at) => all | (+kind.test(one) << (6 + at)), value);
});

const bytes = Buffer.alloc(65_536);
let size = 0;

/** Appends a run of Base64 to `bytes`. `bits` come before the run, and the byte 255 after it. */
function decode(input: Buffer, [start, end]: readonly [number, number], bits: number): void {
  let held = -1;
  for (let at = start; at < end; at++) {
    held = (held << 6) | (digits[input[at]!]! & 63);
    if ((bits += 6) >= 8) bytes[size++] = held >> (bits -= 8);
  }
  bytes[size++] = ((held << 8) | 255) >> bits;
  bytes[size++] = 255;
}

/** Whether the last of the `bytes` may have one of the `stretches` in UTF-8. */
function mayHaveStretch(from: number): boolean {
  for (let at = from, length = 0; size - at + length >= 10; at++) {
    const byte = bytes[at]!;
    if (byte < 0x80) length = byte >= 0x20 || (byte >= 9 && byte <= 13) ? length + 1 : 0;
    else if (byte < 0xc2 || byte > 0xf4 || (bytes[at + 1]! & 0xc0) !== 0x80) length = 0;
    else for (length += byte >= 0xf0 ? 2 : 1; (bytes[at + 1]! & 0xc0) === 0x80;) at++;
    if (length >= 10) return true;
  }
  return false;
}

/** True only if no run that `runReader(shortest)` finds in a value is opaque, has one of the `stretches`, or has bytes that match `sought`. */
export function hasOnlyNoise(value: string, shortest: number, sought: RegExp): boolean {
  const input = Buffer.from(`${value}\0\0`);
  size = 0;
  for (let start = 0, end; (end = start + shortest - 1) < input.length; start = end + 1) {
    // From the last character backwards, which skips most of a text.
    while (end >= start && digits[input[end]!] !== 0) end--;
    if (end >= start) continue;
    let has = 0;
    for (let digit; (digit = digits[input[++end]!]!) !== 0;) has |= digit;
    const [length, first, next] = [end - start, size, input[input[end] === 0x3d ? end + 1 : end]];
    const mayGoOn = next === 0x0d || next === 0x0a || (next === 0x20 && length >= 60);
    const mayBeMarkedHex = length > 16 && (input[input[start] === 0x30 ? start + 1 : start]! | 0x20) === 0x78;
    if (mayGoOn || mayBeMarkedHex || size + 4 * length + 8 > bytes.length) return false;
    if (length >= 16 && (has & notHex) === 0)
      size += bytes.write(`${input.toString("latin1", start, end)}fff`, size, "hex");
    else for (let bits = 0; bits < 8; bits += 2) decode(input, [start, end], bits);
    // By `leastBytes`, an id such as those of Stripe is too short for a document.
    const isId = (has & dash) !== 0 && length < 64 && start > 0 && input[start - 1] === 0x22;
    const mayBeBinary = (has & upper) !== 0 && (has & lower) !== 0 && !isId;
    if (length >= shortestDocument && (mayBeBinary || isPacked(bytes.subarray(first, size)))) return false;
    // Ten characters stand for at most nine bytes.
    if (length > 10 && mayHaveStretch(first)) return false;
  }
  return size === 0 || !sought.test(bytes.toString("latin1", 0, size));
}
