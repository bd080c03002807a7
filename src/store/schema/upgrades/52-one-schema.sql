drop function if exists
  inbox.accept(text, text, int, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[], bigint[]),
  inbox.store_behind(text, text, bool, uuid[], text[], text[], text[], bytea[], text[], text[], text[], text[], text[], bytea[], text[], text[]),
  inbox.call_earlier(text, text[], bigint[], int), inbox.cancel(text, text, uuid, text),
  inbox.first_kept(text, text[], bool, text[], text[]), inbox.first_waiting(text, text[], bool, text[], text[]),
  inbox.look(text, smallint, int, bigint, timestamptz), inbox.look_for(text, smallint, int, bigint, timestamptz, text[]),
  inbox.take(text, uuid, int, int, int, bigint, smallint[], bigint[]),
  inbox.take_effects(text, uuid, int, int, int, bigint, smallint[], bigint[], text[]),
  inbox.take_from(text, uuid, int, int, int, bigint, smallint[], bigint[], text[]);

-- Comments now stand only in the sources. Ours are known by the start of their SHA-256. Any other is the application's, such as a tool's @omit.
do $comments$
declare
  usual_wait constant text := current_setting('lock_timeout');
  commands text[];
  command text;
begin
  -- A comment is not worth a wait for a vacuum, or a refusal because another role owns its object.
  perform set_config('lock_timeout', '10ms', true);
  for commands in
    select array_agg(format('comment on %s %s is null', regexp_replace(o.type, '.* column$', 'column'), o.identity))
      from pg_depend s join pg_description d on (d.classoid, d.objoid) = (s.classid, s.objid), pg_identify_object(d.classoid, d.objoid, d.objsubid) o
     where s.refclassid = 'pg_namespace'::regclass and s.refobjid = (select relnamespace from pg_class where oid = 'inbox.message'::regclass)
       and left(encode(sha256(convert_to(d.description, 'UTF8')), 'hex'), 8) = any (string_to_array(
      '044ea3f4 072def4e 08572586 08a41492 08e89d24 0965e63d 096e1377 0cf650d0 0e16bb05 0e5006f2 0f32fc52 0fd19393 10cec32d 10fe89f2 13650447 '
      '162d2809 164b15d0 16905abb 1706a45c 1759dc26 17fb8e07 19bcd7ef 19c429a5 19e3b5dd 19e67c7f 1a0844a1 1a3b6df6 1bd167e8 1c0471fc 1cef653d '
      '1d1bbd0a 1d2c3ce8 1d56f380 1e223985 1ebeb2bb 1ee55bee 1ef3cb0d 1f816c8f 20159abf 206ccd99 222663d6 2231be19 22f46753 23753ffe 255d3db5 '
      '28b5d22c 293f580b 2a1bfc51 2aca2d08 2afa343d 2c489e1f 2c894b65 2c9af466 2d267833 2d40a8d5 2f003593 2f358c41 2f7e3e80 2f908b28 3048064e '
      '30b9f86d 315813be 318649ff 32556fb3 35395e18 3562b203 358f220a 35cc2f46 3723accd 37eccc0e 38bb1f07 392cb1e6 3936bad5 3a28fc69 3b53abcb '
      '3b73c22c 3c6aeaa1 3d28a7e3 3d57e731 3d92ad4c 3dbcf1f3 3dd7e1fa 3e2f40c9 414605eb 43b4e8c7 44965158 4579918f 468548c2 472149a9 4843b690 '
      '49b311ec 49cbe0cf 4a822be0 4c7b35fc 4d028d14 4d8ab965 4e77281b 507c3f54 51e2dda7 52a85ee9 531e9dc8 55a0ee65 55a4c98b 55e7d3a9 5735e523 '
      '57866c84 57b764ed 59110548 59ae9c15 5a82ad84 5a8aeb6b 5b4aef72 5c6e657c 5cfcdf16 5f40dbf5 604df531 60894c72 62093f84 6265f3a2 63af3d97 '
      '64bfb0db 64d54eb0 65cb5c8b 65f1f1e3 661b0691 6950d96b 69927478 6a15f899 6a8e50e5 6b51b684 6bc13c85 6c17e08b 6d6c4811 6d72e5fa 6d97ad33 '
      '6f10c425 6f2e9e04 6f330844 7197a5b7 71b5cdad 72635544 7292d7cd 735cacfc 74845314 74a2ef95 74ed726d 750a1dcc 757bdfd6 76108d7b 7672820e '
      '776b6821 781f73d3 78835004 78d55692 78e23116 79d6cd9e 7a58ecfc 7cc4040f 7d2dd2ed 7d41955b 7dfdb6b6 7fa9c479 823c35e8 8339250c 8536ef58 '
      '85fb2b31 862e1a99 869b519f 86b25078 871bb9ac 8726688b 89c0e15d 8b17e103 8b2d41e3 8bba8323 8bd90e8c 8c3b2155 8d983314 8db66607 8e16c70b '
      '8edbd38e 8efccf68 8fad8917 8fb422f2 8fc66b25 918a845e 91a336f1 92af0c29 94285198 94b92ac1 95be8bba 9664d71c 9670d9dc 96e774dc 98f990a5 '
      '99dc22cc 9a30956a 9b57d41e 9c143137 9cdf313c 9ea29096 9f71ee23 a2053211 a215f397 a2436d75 a2bd3c30 a2df59b1 a2e0e33b a33e8910 a491a12f '
      'a4b2d983 a4df5731 a54c5e2c a7c64584 a8aeb9b4 a95216dd ab44d665 abefed72 adcbc8b5 aed65f2b af013404 afa586e5 afb32603 b02f4240 b17f0647 '
      'b1e2e10b b32b1e50 b3b62120 b45b22fc b838d7c9 b866d380 b90a7bc6 ba3b46c2 ba78eb7a bda102be bda1f0a3 be9bd8ee beea964b bfb3ac1d c00a5bf5 '
      'c0549a0c c0c83064 c0ebcc09 c16c37cb c231e5bc c32017d3 c3448b85 c3ab95bc c402cf89 c6762688 c755e855 c7bbc1e8 c958d2bf ca3dcdbf ca715462 '
      'ca7a5ce6 ca7bf797 cce07dbf ce731bea ceb9e3ea cf345097 d1619556 d18a6396 d2e16791 d30859ff d315d732 d4310c1a d4d56bcd d4d6e4ac d524f807 '
      'd577dc54 d62c4f9c d726d255 d87bbcb2 d8e69ba7 d9f5d833 daea0bbe db6440a1 db6b5b2a db6c06c5 dbade017 dd1e4283 dd7d7e50 ddce759c de5e01f3 '
      'debfe0e6 df1d05be dfb28785 dfe7e388 e26c4908 e3061a5c e369b32a e5303dcd e580604b e5f221e4 e69815ab e73708f2 e7517823 e76b2085 e7c4512d '
      'e874da9d e93362bf e977c855 ea0f51f2 eb63e508 ee078ac9 ee209161 ee5a98ed ee7656f2 ef45d45f f0669652 f1e794f5 f2733e83 f28c58a1 f3b3c740 '
      'f4c4bcfb f4db80e0 f64c7b48 f6c73576 f6c8d484 f6e523ce f8241f00 f86447eb f89e6e35 f8c9547b fa452d8e fa757097 fb5bcbbf fb6b6292 fcb28f30 '
      'fd49f1f0 fef1f32e ff34fca2 001e8bcd', ' '))
     group by d.classoid, d.objoid
  loop
    begin
      foreach command in array commands loop execute command; end loop;
    exception when lock_not_available or insufficient_privilege then null;
    end;
  end loop;
  perform set_config('lock_timeout', usual_wait, true);
end
$comments$;
