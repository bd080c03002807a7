import { conformance } from "./conformance.ts";
import { withCursor } from "./subjects/kafka-cursor.ts";
import { subject } from "./subjects/kafka-kafkajs.ts";

// The other client shows what does not depend on it.
conformance(withCursor(subject), ["dies", "joins-and-leaves"]);
