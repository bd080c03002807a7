/** Hides the user, password or token in every URL of a text. Linear. */
export const withoutCredentials = (text: string): string =>
  text.replace(/[^\s@]+@?/g, (part) =>
    part.endsWith("@") ? part.replace(/:\/\/(?:[^/:]*:.*|[^/]*)@$/, "://***@") : part,
  );
