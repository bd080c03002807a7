import { conformance } from "./conformance.ts";
import { clientCases } from "./subject.ts";
import { subject } from "./subjects/kafka-confluent.ts";

conformance(subject, clientCases);
