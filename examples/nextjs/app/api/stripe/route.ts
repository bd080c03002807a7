import billing from "@/billing";

export const POST = billing.route("stripe").fetch;
