import { db } from "@/db";

export async function GET() {
  await db.execute("select 1");
  return new Response("ok\n");
}
