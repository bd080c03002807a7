import { createHash } from "node:crypto";
import { constants, type Dirent } from "node:fs";
import { open, readdir, realpath, stat } from "node:fs/promises";
import { basename, join } from "node:path";
import { cannotRead } from "./cannot-read.ts";
import { showList, showValue } from "../../util/show-value.ts";

/** A document that was read. Of one that is too large, only the beginning is kept. */
export interface DocumentFile {
  readonly name: string;
  readonly bytes: Buffer;
  readonly size: number;
  /** SHA-256 of the whole document, in hex. */
  readonly sha256: string;
  readonly tooLarge: boolean;
}

const chunkBytes = 256 * 1024;
const keptBytes = 64 * 1024;

/**
 * Lists the files of a path: the file itself, or the regular files in a directory, sorted by name. Skips subdirectories, links
 * and names that start with a dot, and names them to `warn`. Throws `source-failed` if the path cannot be read.
 */
export async function documentPaths(path: string, warn: (text: string) => void): Promise<readonly string[]> {
  try {
    const place = await realpath(path);
    const info = await stat(place);
    if (info.isFile()) return [place];
    if (!info.isDirectory()) throw new Error("it is neither a regular file nor a directory.");
    const entries = await readdir(place, { withFileTypes: true });
    const skipped = entries.filter((entry) => !isDocument(entry)).map(({ name }) => showValue(name));
    if (skipped.length > 0)
      warn(
        `Skipped in ${path}: ${showList(skipped.sort())}. Subdirectories, links and hidden files are not read.`,
      );
    return entries
      .filter(isDocument)
      .map((entry) => entry.name)
      .sort()
      .map((name) => join(path, name));
  } catch (error) {
    throw cannotRead(path, error);
  }
}

/** Lists the links and subdirectories of a directory. They are not read, but may hold documents. */
export const unreadEntries = async (directory: string): Promise<readonly string[]> =>
  (await readdir(directory, { withFileTypes: true }).catch(() => []))
    .filter((entry) => !entry.isFile() && !entry.name.startsWith("."))
    .map(({ name }) => name);

const isDocument = (entry: Dirent): boolean => entry.isFile() && !entry.name.startsWith(".");

// Someone with access to the directory could replace a document with a link to any file, or with an endless pipe.
const readOnly = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

/** Reads a document. If it is larger than `maxBytes`, keeps only its beginning and its digest. Throws `source-failed`. */
export async function readDocument(path: string, maxBytes: number): Promise<DocumentFile> {
  try {
    const handle = await open(path, readOnly);
    try {
      const info = await handle.stat();
      if (!info.isFile()) throw new Error("it is not a regular file.");
      const loadedBytes = info.size > maxBytes ? 0 : maxBytes;
      const hash = createHash("sha256");
      let chunks: Buffer[] = [];
      let size = 0;
      for (;;) {
        const { bytesRead, buffer } = await handle.read(Buffer.allocUnsafe(chunkBytes), 0, chunkBytes, size);
        if (bytesRead === 0) break;
        const chunk = buffer.subarray(0, bytesRead);
        hash.update(chunk);
        const before = size;
        size += bytesRead;
        if (size <= loadedBytes) chunks.push(chunk);
        else if (before <= loadedBytes)
          chunks = [Buffer.from(Buffer.concat([...chunks, chunk]).subarray(0, keptBytes))];
      }
      return {
        name: basename(path),
        bytes: Buffer.concat(chunks),
        size,
        sha256: hash.digest("hex"),
        tooLarge: size > loadedBytes,
      };
    } finally {
      await handle.close();
    }
  } catch (error) {
    throw cannotRead(path, error);
  }
}
