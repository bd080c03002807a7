import { unescape } from "node:querystring";
import { looksSecret } from "../../message/credential-headers.ts";
import { errorHider } from "../../message/hide-in-errors.ts";
import type { HttpAnswer, OutgoingRequest } from "./send-request.ts";

/** Finds texts that are not words, versions, dates or small numbers. */
const mayBeToken = /^(?=.{8})(?=.*\d).*[a-zA-Z]|^(?=.{12}).*[A-Z]{2}|[a-z]{20}|\d{12}/;

/** Masks the secrets of a request that a response quotes. A 2xx is the effect's result, so it keeps ids, links below the URL and JSON's numbers. `ids` are not secret. */
export function withoutEcho(answer: HttpAnswer, request: OutgoingRequest, ids: string[]): HttpAnswer {
  const { url, headers, redactHeaders } = request;
  const isResult = answer.status < 300;
  const isToken = (text: string): boolean => mayBeToken.test(text) && !ids.join(" ").includes(text);
  const tokensIn = (part: string): string[] => part.split(/[/?&=]/).filter(isToken);
  const isQuote = (part: string): boolean => tokensIn(part).length > 0 && !answer.body.includes(`${part}/`);
  const tokens = isResult ? [url.pathname, url.search].filter(isQuote) : tokensIn(url.pathname + url.search);
  const login = Buffer.from(unescape(`${url.username}:${url.password}`)).toString("base64");
  if (url.username || url.password) tokens.push(url.password || url.username, login);
  const isPlain = (text: string): boolean => text.length < 8 || ids.includes(text);
  const isData = ([name, text]: readonly [string, string]): boolean =>
    /^\d+$/.test(text) ? !answer.body.includes(`"${text}"`) : looksSecret(name) && isPlain(text);
  const named = [...Object.entries(headers), ...url.searchParams].filter((one) => !isResult || !isData(one));
  for (const token of tokens) named.push(["token", token], ["token", unescape(token)]);
  const quoted = named.map(([name, text]) => ({ headers: { [name]: text } }));
  return errorHider(quoted, { redactHeaders }, ["body"])(answer);
}
