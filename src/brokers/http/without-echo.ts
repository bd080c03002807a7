import { unescape } from "node:querystring";
import { looksSecret } from "../../message/credential-headers.ts";
import { errorHider } from "../../message/hide-in-errors.ts";
import type { OutgoingRequest } from "./send-request.ts";

/** Finds texts that are not words, versions, dates or small numbers. */
const mayBeToken = /^(?=.{8})(?=.*\d).*[a-zA-Z]|^(?=.{12}).*[A-Z]{2}|[a-z]{20}|\d{12}/;

interface Echo {
  readonly request: OutgoingRequest;
  /** The body of the response. */
  readonly body: string;
  /** Texts that are not secret. */
  readonly ids: readonly string[];
  /** A result is data, so only what is named as a secret is masked in it. In an error, so is each part of the URL that may be a token. */
  readonly isResult: boolean;
}

/** Masks the secrets of a request in a response that quotes them, or in the verdict about that response. */
export function withoutEcho<Report extends object>(
  report: Report,
  { request, body, ids, isResult }: Echo,
): Report {
  const { url, headers, redactHeaders } = request;
  const isToken = (text: string): boolean => mayBeToken.test(text) && !ids.join(" ").includes(text);
  const guessed = isResult
    ? ["key", "sig"].flatMap((name) => url.searchParams.getAll(name))
    : (url.pathname + url.search).split(/[/?&=]/);
  const tokens = [...guessed, url.username].filter(isToken);
  const login = Buffer.from(unescape(`${url.username}:${url.password}`)).toString("base64");
  if (url.username || url.password) tokens.push(url.password || url.username, login);
  const isPlain = (text: string): boolean => text.length < 8 || ids.includes(text);
  const isData = ([name, text]: readonly [string, string]): boolean =>
    /^\d+$/.test(text) ? !body.includes(`"${text}"`) : looksSecret(name) && isPlain(text);
  const named = [...Object.entries(headers), ...url.searchParams].filter((one) => !isResult || !isData(one));
  for (const token of tokens) named.push(["token", token], ["token", unescape(token)]);
  const quoted = named.map(([name, text]) => ({ headers: { [name]: text } }));
  return errorHider(quoted, { redactHeaders }, ["body", "error", "result"])(report);
}
