// A format for notifications from Cloud Storage. See docs/sources/pubsub.md.
//
// Cloud Storage may publish one event several times, each time with a new message id. The field `id` in the
// data does not identify an event either, because the upload and the deletion of a file have the same `id`.
// So this format builds the id from the notification's attributes.
//
// It needs the default payload format, `json`, and either a pull subscription or a wrapped push.
// Notifications can arrive in any order, so compare `objectGeneration` if your handler must know which
// version of a file is the latest.
import { formats } from "transactional-inbox";

export const cloudStorage = formats.custom(({ headers, body }) => {
  const { bucketId, objectId, objectGeneration, eventType } = (headers ?? {}) as Record<
    string,
    string | undefined
  >;
  if (!bucketId || !objectId || !objectGeneration || !eventType)
    throw new Error("This is not a notification from Cloud Storage.");
  // A file's metadata can change many times within one generation.
  const { metageneration } = JSON.parse(Buffer.from(body ?? "").toString()) as { metageneration: string };
  return {
    producer: `gs://${bucketId}`,
    id: `${eventType}:${objectGeneration}:${metageneration}:${objectId}`,
    key: objectId,
    type: eventType,
  };
});
