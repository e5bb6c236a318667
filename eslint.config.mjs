// Linter rules. All TypeScript is checked with type information, so that a promise that is not awaited is found
// wherever it comes from. prettier checks the format, and scripts/boundaries checks the imports between rooms.
import tseslint from "typescript-eslint";

export default tseslint.config(
  { ignores: ["build/", "native/", "node_modules/", "data/"] },
  {
    files: ["**/*.ts", "**/*.tsx"],
    extends: [tseslint.configs.recommendedTypeChecked],
    languageOptions: {
      parserOptions: { project: "./tsconfig.json", tsconfigRootDir: import.meta.dirname },
    },
    linterOptions: { reportUnusedDisableDirectives: "error" },
    rules: {
      "no-console": "error",
      "no-var": "error",
      "prefer-const": "error",
      eqeqeq: ["error", "always"],
      "no-restricted-syntax": [
        "error",
        {
          selector:
            "AssignmentExpression:not(ExpressionStatement > *, ForStatement > .init, ForStatement > .update, ForStatement > SequenceExpression > *)",
          message: "Give this assignment a statement of its own.",
        },
        {
          selector:
            "SpreadElement > :matches(ArrayExpression, ObjectExpression), SpreadElement > TSAsExpression > :matches(ArrayExpression, ObjectExpression)",
          message: "Write the members in place, instead of spreading a literal.",
        },
      ],
      "no-warning-comments": ["error", { terms: ["todo", "fixme", "xxx", "hack"] }],
      "@typescript-eslint/no-floating-promises": "error",
      "@typescript-eslint/no-misused-promises": "error",
      "@typescript-eslint/await-thenable": "error",
      "@typescript-eslint/no-explicit-any": "error",
      "@typescript-eslint/ban-ts-comment": [
        "error",
        { minimumDescriptionLength: 0, "ts-expect-error": true },
      ],
      "@typescript-eslint/switch-exhaustiveness-check": [
        "error",
        { considerDefaultExhaustiveForUnions: true },
      ],
      "@typescript-eslint/consistent-type-imports": ["error", { fixStyle: "separate-type-imports" }],
      "@typescript-eslint/no-import-type-side-effects": "error",
      "@typescript-eslint/return-await": ["error", "error-handling-correctness-only"],
      "@typescript-eslint/no-unnecessary-type-assertion": "error",
      "@typescript-eslint/only-throw-error": ["error", { allowRethrowing: true, allowThrowingUnknown: true }],
      "@typescript-eslint/prefer-promise-reject-errors": "error",
      "@typescript-eslint/no-this-alias": "off",
      // `!` is allowed, because indexed access to arrays is often safe where the compiler cannot see it.
      "@typescript-eslint/no-non-null-assertion": "off",
      // A method that implements an asynchronous interface may have nothing to await.
      "@typescript-eslint/require-await": "off",
      "@typescript-eslint/restrict-template-expressions": [
        "error",
        { allowNumber: true, allowBoolean: true },
      ],
      "@typescript-eslint/no-unused-vars": ["error", { argsIgnorePattern: "^_", varsIgnorePattern: "^_" }],
    },
  },
  {
    files: ["src/console/**/*.ts", "src/console/**/*.tsx"],
    languageOptions: { parserOptions: { project: "./src/console/tsconfig.json" } },
  },
  {
    // These programs print to the console.
    files: ["bench/**/*.ts", "scripts/**/*.ts", "test/**/*.ts"],
    rules: { "no-console": "off" },
  },
  {
    // Jest's matchers are untyped, and tests print replies of any type.
    files: ["test/**/*.ts"],
    rules: {
      "@typescript-eslint/no-unsafe-argument": "off",
      "@typescript-eslint/no-unsafe-assignment": "off",
      "@typescript-eslint/no-base-to-string": "off",
    },
  },
);
