import dunning from "./dunning.ts";

const service = await dunning.start();
await service.finished;
