import { inboxConsole } from "transactional-inbox/console";
import { hasSecret } from "@/auth";
import billing from "@/billing";

export function GET(request: Request) {
  if (!hasSecret(request, process.env.OPS_PASSWORD, (password) => `Basic ${btoa(`ops:${password}`)}`))
    return new Response("Unauthorized", {
      status: 401,
      headers: { "www-authenticate": 'Basic realm="ops"' },
    });
  const who = () => ({ name: "ops", may: "decide" as const });
  return inboxConsole({ consumer: billing, basePath: "/ops", who })(request);
}

export const POST = GET;
