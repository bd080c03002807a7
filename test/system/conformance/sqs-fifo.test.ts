import { conformance } from "./conformance.ts";
import { queueCases } from "./subject.ts";
import { subject } from "./subjects/sqs-fifo.ts";

conformance(subject, queueCases);
