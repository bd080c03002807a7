// One process of a service whose route runs each second. It tells its parent when a tick begins.
import { ticking } from "./ticking.ts";

process.once("disconnect", () => process.exit());
const service = await ticking(process.argv[2]!, () => process.send!("began")).start({ port: false });
await service.finished;
