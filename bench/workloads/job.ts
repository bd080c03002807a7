// Each run has a process of its own, so that its memory can be measured, and no run warms up the next.
import { measure, type Job } from "./measure.ts";

process.stdout.write(JSON.stringify(await measure(JSON.parse(process.argv[2]!) as Job)));
