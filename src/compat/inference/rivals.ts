import type { HttpReceiverOptions, ReceiverSettings } from "../../webhooks/http-options.ts";
import { ofService, type Rivals } from "../../inbox/routing/rivals.ts";
import { Namesakes } from "./namesakes.ts";
import { OtherRoutes } from "./other-routes.ts";

/** Infers the rivals of a receiver: by their handlers in this process, and by their paths in others. Throws `invalid-option`. */
export function rivalsOf(options: HttpReceiverOptions, settings: ReceiverSettings): Rivals {
  const here = Namesakes.join(options, settings.source);
  const elsewhere = new OtherRoutes(options, settings);
  return {
    get mayExist() {
      return elsewhere.mayExist;
    },
    mayStore: () => !here.isAmbiguous(options) && !here.hasRival(options),
    note: (request) => elsewhere.note(request),
    look: () => elsewhere.look(),
    check: (given) => here.check(options, given?.[ofService]),
    warn: () => here.warn(options),
    addWorker: (work) => here.addWorker(work, options),
    hasWorker: () => here.hasWorker(options.inbox),
  };
}
