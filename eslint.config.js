import tseslint from "typescript-eslint";

// The rules that find what a reviewer misses in this code: a promise nobody waits for, a value that is no promise
// awaited, a branch that cannot be taken. Style is the formatter's.
export default tseslint.config(
  {
    ignores: [
      "dist",
      "node_modules",
      ".inbox",
      ".cache",
      "examples/billing",
      "examples/nextjs",
      "examples/rabbitmq-prisma",
      "site",
      "**/*.cjs",
      "**/*.mjs",
      "**/*.js",
    ],
  },
  tseslint.configs.recommendedTypeChecked,
  {
    languageOptions: { parserOptions: { projectService: true, tsconfigRootDir: import.meta.dirname } },
    rules: {
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
      "@typescript-eslint/switch-exhaustiveness-check": "error",
      "@typescript-eslint/consistent-type-imports": "error",
      "@typescript-eslint/require-await": "off",
      "@typescript-eslint/only-throw-error": "off",
      // Objects here come from factories, not classes: their methods use no `this` and may be taken apart.
      "@typescript-eslint/unbound-method": "off",
      "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }],
      eqeqeq: "error",
    },
  },
  {
    files: ["test/**", "bench/**", "examples/**/*.test.ts"],
    rules: {
      // node:test returns promises that the runner itself waits for.
      "@typescript-eslint/no-floating-promises": [
        "error",
        {
          allowForKnownSafeCalls: [
            { from: "package", package: "node:test", name: ["test", "it", "describe", "suite"] },
          ],
        },
      ],
    },
  },
  {
    // These call the code of earlier releases, which is built from history and has no types here.
    files: ["test/releases/build-release.ts", "test/releases/old-schema.ts", "test/releases/1416288/*.ts"],
    rules: Object.fromEntries(
      [
        "explicit-any",
        "unsafe-argument",
        "unsafe-assignment",
        "unsafe-call",
        "unsafe-member-access",
        "unsafe-return",
      ].map((rule) => [`@typescript-eslint/no-${rule}`, "off"]),
    ),
  },
);
