// The project's own rules for the linter (.oxlintrc.json). Each forbids the syntax that its selector matches.

function forbidding(selector, message) {
  return { create: (context) => ({ [selector]: (node) => context.report({ node, message }) }) };
}

const LITERAL = ":matches(ArrayExpression, ObjectExpression)";
const TEST_OR_HOOK = "/^(test|it|(before|after)(All|Each))$/";
const CALL_WITH_LIMIT = `CallExpression:matches([callee.name=${TEST_OR_HOOK}], [callee.callee.object.name=${TEST_OR_HOOK}], [callee.object.name="jest"][callee.property.name="setTimeout"])`;

export default {
  meta: { name: "plain" },
  rules: {
    "no-inner-assignment": forbidding(
      "AssignmentExpression:not(ExpressionStatement > *, ForStatement > .init, ForStatement > .update, ForStatement > SequenceExpression > *)",
      "Give this assignment a statement of its own.",
    ),
    "no-short-test-limit": forbidding(
      `${CALL_WITH_LIMIT} > Literal[value<=600000]`,
      "Every test has ten minutes (jest.config.js). A shorter limit fails on a busy machine.",
    ),
    "no-spread-literal": forbidding(
      `SpreadElement > ${LITERAL}, SpreadElement > TSAsExpression > ${LITERAL}`,
      "Write the members in place, instead of spreading a literal.",
    ),
  },
};
