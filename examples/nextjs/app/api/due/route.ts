import { hasSecret } from "@/auth";
import billing from "@/billing";

export const maxDuration = 60;

export async function GET(request: Request) {
  if (!hasSecret(request, process.env.CRON_SECRET, (secret) => `Bearer ${secret}`))
    return new Response("Unauthorized", { status: 401 });
  return Response.json(await billing.runDue({ timeLimitMs: 50_000, everyMs: 60_000 }));
}
