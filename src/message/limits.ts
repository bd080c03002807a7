/** The longest id, in bytes of UTF-8. */
export const maxIdBytes = 1024;

/** The longest producer name, in bytes of UTF-8. */
export const maxProducerBytes = 512;

/** The longest tenant name, in bytes of UTF-8. */
export const maxTenantBytes = 256;

/** The longest consumer name, in bytes of UTF-8. */
export const maxConsumerBytes = 128;

/** The longest key that is stored as it came, in bytes of UTF-8. A longer one is stored as its digest. */
export const maxKeyBytes = 1024;

/** The longest type, in bytes of UTF-8. */
export const maxTypeBytes = 1024;

/** The most messages in one delivery. */
export const maxMessagesPerDelivery = 10_000;

/** The deepest nesting of arrays and objects in JSON that is read. */
export const maxJsonDepth = 500;

/** The longest line of a file that is read as a message, unless an option says otherwise. */
export const usualMaxLineBytes: number = 16 * 1024 * 1024;

/** The longest text to search for, in characters with their accents apart. The pattern of a much longer one is too large for V8. */
export const maxSearchCharacters = 2_000;

/** The most escapes that a search decodes in one payload. V8 holds all matches of a replacement in memory. */
export const maxSearchedEscapes = 500_000;

/** The most hidden values of one payload that are looked for in an error. With more, all of its text is masked. */
export const maxMaskedValues = 100_000;

/** The largest body of a new effect. A handler may add the size of its own messages, so that it can pass them on. */
export const maxEffectBytes: number = 32 * 1024 * 1024;

/** The longest key of a new effect, and the most bytes of all its headers. A relay holds up to 1,000 effects for a destination. */
export const maxEffectFieldBytes: number = 64 * 1024;
