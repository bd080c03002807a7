// Each side has a process of its own, so that its memory can be measured, and its promise hooks do not slow the other.
import { measure, type Job } from "./measure.ts";

process.on("message", (job: Job) => void measure(job).then((figures) => process.send!(figures)));
