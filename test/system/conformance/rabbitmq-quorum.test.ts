import { conformance } from "./conformance.ts";
import { queueCases } from "./subject.ts";
import { subject } from "./subjects/rabbitmq-quorum.ts";

conformance(subject, queueCases);
