-- The unique key of a message or an effect. The same as identityDigest in the code.
create or replace function inbox.digest_of(queue text, tenant text, producer text, id text) returns uuid
language sql stable parallel safe
return substr(encode(sha256(convert_to(
  octet_length(queue) || ':' || queue || octet_length(tenant) || ':' || tenant ||
  octet_length(producer) || ':' || producer || octet_length(id) || ':' || id, 'utf8')), 'hex'), 1, 32)::uuid;
