import { InboxError } from "../errors.ts";

/** Imports an optional package. Throws `missing-package` with the install command. */
export async function importPackage<Module>(name: string): Promise<Module> {
  try {
    return (await import(name)) as Module;
  } catch (cause) {
    // The second code is that of `require`, which the CommonJS build uses.
    const codes = ["ERR_MODULE_NOT_FOUND", "MODULE_NOT_FOUND"];
    if (!codes.includes((cause as NodeJS.ErrnoException).code ?? "")) throw cause;
    const text = `The package "${name}" is not installed. Run: npm install ${name}`;
    throw new InboxError("missing-package", text, { cause });
  }
}
