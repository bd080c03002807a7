// A broker's message without a key gets its partition as the key. So it keeps that order in every process, and while it is stored.
import type { Message } from "./message.ts";

const prefix = "(partition ";

export const keyOfPartition = (partition: string): string => `${prefix}${partition})`;

/** Whether a message came without a key, and has that of its partition. */
export const hasPartitionKey = ({ key }: Pick<Message, "key">): boolean => key?.startsWith(prefix) === true;
