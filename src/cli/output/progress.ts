import { printable } from "../../util/show-value.ts";

/** Makes `Io.status`. Call `hide` before other output. Nothing is shown while `isHeld` returns true. */
export function progressOn(
  stderr: NodeJS.WriteStream,
  isHeld: () => boolean,
): { readonly status: (line: string) => void; readonly hide: () => void } {
  const quietMs = stderr.isTTY ? 1_000 : 10_000;
  let [doing, beganAt, showAt, isDrawn] = ["", 0, 0, false];
  let timer: NodeJS.Timeout | undefined;
  function hide(): void {
    if (isDrawn) stderr.write("\r\x1b[2K");
    [showAt, isDrawn] = [performance.now() + quietMs, false];
  }
  function show(): void {
    if (isHeld()) hide();
    if (performance.now() < showAt) return;
    const line = `${printable(doing)} (${Math.floor((performance.now() - beganAt) / 1_000)} s)`;
    if (stderr.isTTY) isDrawn = true;
    else hide();
    const columns = Math.max(20, (stderr.columns || 80) - 1);
    stderr.write(isDrawn ? `\r\x1b[2K${line.slice(0, columns)}` : `${line}\n`);
  }
  function status(line: string): void {
    if (doing === "" || line === "") {
      hide();
      clearInterval(timer);
      beganAt = performance.now();
      if (line !== "") timer = setInterval(show, 200).unref();
    }
    doing = line;
  }
  return { status, hide };
}
