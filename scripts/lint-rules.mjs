// The project's own rules for the linter (.oxlintrc.json). Each forbids the syntax that its selector matches.

function forbidding(selector, message) {
  return { create: (context) => ({ [selector]: (node) => context.report({ node, message }) }) };
}

const LITERAL = ":matches(ArrayExpression, ObjectExpression)";

export default {
  meta: { name: "plain" },
  rules: {
    "no-inner-assignment": forbidding(
      "AssignmentExpression:not(ExpressionStatement > *, ForStatement > .init, ForStatement > .update, ForStatement > SequenceExpression > *)",
      "Give this assignment a statement of its own.",
    ),
    "no-spread-literal": forbidding(
      `SpreadElement > ${LITERAL}, SpreadElement > TSAsExpression > ${LITERAL}`,
      "Write the members in place, instead of spreading a literal.",
    ),
  },
};
