// The test kit signs each webhook with the secret of its route.
const secret = "whsec_dGhlIHNlY3JldCBvZiB0aGUgdGVzdHM=";

export default { test: { env: { STRIPE_SECRET: secret, BANK_SECRET: secret } } };
