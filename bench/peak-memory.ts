// The --config of a command that is measured. It reports the peak memory of that process.
export const payloadKeys = undefined;

process.once("exit", () => console.error(`peak: ${process.resourceUsage().maxRSS} kB`));
