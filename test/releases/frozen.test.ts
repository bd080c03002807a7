import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { thisVersion } from "../../src/store/schema/check-schema.ts";
import { thisRelease, type Step } from "../../src/store/schema/release.ts";
import { releasedSteps } from "../../src/store/schema/released/steps.ts";

/** The SHA-256 of each released step, in order. `npm run schema -- --freeze` appends to it. */
const released = [
  "a9c359ff0476ea576632e4c60dbf42f17e358c0f330fc5bd6ebaca3f69baf53b",
  "9dc80ea148fde4db993ceee322f9de4d6110ef367a5ad5c59a28f36098b8ce03",
  "0a74ef04e07f683325d50504209b3d835fa118405a644841853e9d64e0a369b3",
  "fe3318fde46e95df5218def12a0693836ce116ebf00a92636ba86550057aa4e3",
  "a87736daa6117cb6da1ce091c2fd8e41f94a1a3c43d6a0f74198e0675a2a67a8",
  "4b310eba6e1a3a14628889fbd0219c3faafddab9b9997944b7f41b638693b425",
  "259d3146c048b47447813b99d13f76f25a51be14fadd44af2add462ba46b718f",
  "bce2676e356882a976ef9388f7ce409e6c191be39feb19bd31168c87753081b9",
  "7e845cfae19a018a661711153b62df76b72e2d33189277b270197ca2cd5bb6ba",
  "66ae3b6c102e984b7055c76027d2059f7abc0c467b2ce09ae2a418f7831401e0",
  "d0b0b6f47f65c952769ce6f048612ac34be0961cb325b488e62f69f6fbe1e72f",
  "0143cd7838ae1b9fe12119de1e6a370ae782b2137e2e93d1dcd54ed50f396754",
  "0f70f50af5ee9406fead36cd2ee072cc86572686fc9921534bb12eee22d880e7",
  "6ab9ca17260893a350cca1d88ac2479e9ac1018aa9e4ce888bb893e595a8218e",
  "2a71a502193e11cda4c2a6a925b3a00caca3422ba78f1d440c32a45d7d7a6a9b",
  "ac8aab2bd130c02a778640c716d0f450bbbf25bb5e4040f40cb8718e6c62b1e2",
  "be068904b931fa9b9a4825c7920dc94574aa816153a6e5cba159775cd7724ec5",
  "c1f2ed18c95ef114d2e4b66a956715699bf7ee438be0fcb48bab6fbcc779219d",
  "61e183f0cf07540c2663cb1085c6388fd3c9838f845ab8be278fa2132a51b928",
  "1ac13aae961bf95e1a7c671ff3638ca95de1a86e1eefb69413e0cdaed92db5b4",
  "0af6890c491980db756137273dbaf3dbfff20cf32a8783ce06cb3567af842782",
  "a1f691bf6e4f767876946bdbf395c225e6f5e85fefdd372a4a81b3cf47f267c6",
  "bd3a4a7171750bc397a469f501ffa06e87e9afc33841f4cc127884f1f64f3c0d",
  "815070512c733a6e12afe58355086983017dd1606a2db3737d740724ed397ca3",
  "e59e7d2da6e47917807925358a0988f54b325a51954e0a99739418018ad7eee3",
  "e0835c46c6026977558bd99535b89dec7c183eb2a5565b5606a9f8ae42c5f0e3",
  "64fb5a25acf59ffa24f79149efd3d2555ec8da400dbd54c998bc5d7dfe928e98",
  "b77dbd7aec85622b88701b4e4a33c0782529bd243a4e821b33c2d1efa31fdce9",
  "45463c476df92704aed8933a4467c7b133dfb2d9788aec3d46784f8ccb5f8b9b",
  "b0572b77a995dba95410184432ab3090239c26d7ea1dc51d8b7a4961764c6d13",
  "038d28eb3c6bcdf721883e2c4a5d136f1dc0e43b96a8ce6f303a07655b8592db",
  "fe1fccde4168f3461545d36508b5fa68a637451077bea36a378fc0f7447d0c1b",
  "de4b7e0581e2197d4f10ef7027123e3768eb6506af513d1e6a71542af293403a",
  "9a620a70613791630cad6e57b1ea5045862b4afe708b63f2b4e83675beafe694",
  "6248e929182cc90ce1c5ef475a418e9311762decc0fd3a6fcde77f8b2399d6c8",
  "16c32da05a6f35971b52a12861645267c417584a1b878410a738729f854246cc",
  "f578c87b1ed5ff102dc30168912c91bddb4e66152e20284ae5b0f8f56819c4f4",
  "1ff92770004c050b2f0e9e5cf158adf8185006fa26a1e77d3e15c2d169c8b948",
  "7d67a8ec12804274d011cef65c6e7a3849d16711687913683c2a241f670b1003",
  "16868a4b6a51ada1eca6edda53ab5c87ea959393896c7445be610e2a51857b50",
  "3f454cdd4f0cbacc05a6342c03a05f464db08736bd05a81abd2014934c61d0c0",
  "b87aeaf470db0cb7144ce8cacea1f9547f5f5c7913ff0207b649968c235caf0a",
  "962a594deb562945bd3cf60d5d009f9c7d3983d3b9f14a8b91ab3c926af32554",
  "d7ec1067f469af6c9718b51baac82f9aacfb0a70336b0c136c0eba8365a8be9d",
  "6aa31a6be16428aab4906252fa5e5c531d07314ee1193656c6a45b6303d6471d",
  "b1f92af7f56bc4ae5292b3c5d4e96bea4955f7345d3467327ce6fd7acc60c7bd",
  "226546874216769a92b6091db731cf2f1196557a158f419a0570855f2718fcc1",
  "4ae13323519771a8fb557b12f41c535d417a2b5f88ecf9e15e2ea4be79a6e0c1",
  "bca5e4a5f39886e24ced4b00022a899c71c8932593f6c924ea7dd6a959cac993",
  "6f0c700eaebf3be4fb1f683995a7a453540b98e2e8badfdfb0ae288355fde48b",
  "a1da5e868d937d98112d36cd56ee284b782353f1d020eeb4f960e7af055aef49",
];

const hashOf = ({ sql }: Step): string => createHash("sha256").update(sql('"inbox"')).digest("hex");

test("released steps of the schema never change", () => {
  const unlisted = releasedSteps().slice(released.length).map(hashOf);
  assert.equal(unlisted.length, 0, `Append these hashes to the list above: ${JSON.stringify(unlisted)}`);
  for (const [i, hash] of released.entries()) {
    const step = thisRelease.steps[i]!;
    assert.equal(
      hashOf(step),
      hash,
      `Databases have the step "${step.name}" already. See src/store/schema/README.md.`,
    );
  }
});

test("docs/operations/upgrading.md has the schema version of this release, and of the last released one", () => {
  const page = readFileSync(new URL("../../docs/operations/upgrading.md", import.meta.url), "utf8");
  const [current, ...earlier] = [...page.matchAll(/^\| (\d+) \| (\d+\.\d+\.\d+)/gm)];
  assert.deepEqual(
    current?.slice(1),
    [String(thisRelease.steps.length), thisRelease.version],
    "Give this release the first row, and run: npm run schema",
  );
  assert.ok(
    Number(earlier[0]?.[1]) <= released.length,
    `Freeze the steps of ${earlier[0]?.[2]}, or its databases miss later changes. See "Releasing" in src/store/schema/README.md.`,
  );
  assert.ok([current, ...earlier].some((row) => Number(row?.[1]) === released.length));
});

test("check-schema.ts has the number of steps", () => {
  assert.equal(thisVersion.steps.length, thisRelease.steps.length, "Run: npm run schema");
});

test("processes of 0.1.0 may run beside every step", () => {
  assert.deepEqual(
    thisRelease.steps.filter(({ oldestRelease }) => oldestRelease !== "0.1.0"),
    [],
  );
});
