// Extracts the facts that the rules need from the syntax tree of a file: its imports, the globals it uses and its state
// at module level. It needs no type information, so checking the whole tree takes seconds.
import { parse } from "@babel/parser";
import { traverse } from "@babel/types";
import type { Node, TraversalAncestors } from "@babel/types";

export interface Fact {
  readonly text: string;
  readonly line: number;
}

export interface SourceFacts {
  /** Module names of all imports, re-exports, `require` calls and import types. */
  readonly imports: readonly Fact[];
  /** Identifiers that stand alone, not as a member of an object and not as the name of a member. */
  readonly names: readonly Fact[];
  /** Members of named objects, such as `Math.random`. */
  readonly members: readonly Fact[];
  /** Uses of `async` and `await`. */
  readonly asynchrony: readonly Fact[];
  /** `let`, `var` and assignable static fields at module level. */
  readonly moduleState: readonly Fact[];
  readonly strings: readonly Fact[];
}

type Gathered = { -readonly [Key in keyof SourceFacts]: Fact[] };

export function factsOf(path: string, text: string): SourceFacts {
  const { program } = parse(text, {
    sourceType: "module",
    plugins: path.endsWith(".tsx") ? ["typescript", "jsx"] : ["typescript"],
    // The compiler reports errors. A canary may be a mere fragment.
    errorRecovery: true,
    attachComment: false,
  });
  const facts: Gathered = {
    imports: [],
    names: [],
    members: [],
    asynchrony: [],
    moduleState: [],
    strings: [],
  };
  const fact = (node: Node, found: string): Fact => ({ text: found, line: node.loc!.start.line });
  const sourceOf = (node: Node): string => text.slice(node.start!, node.end!).split(":")[0]!;

  traverse(program, (node, ancestors) => {
    const module = literalOf(importedModule(node));
    if (module !== undefined) facts.imports.push(fact(node, module));
    if (node.type === "Identifier" && isName(ancestors) && !isGivenDate(node.name, ancestors))
      facts.names.push(fact(node, node.name));
    if (node.type === "MemberExpression" || node.type === "OptionalMemberExpression") {
      if (node.object.type === "Identifier" && !node.computed)
        facts.members.push(fact(node, `${node.object.name}.${sourceOf(node.property)}`));
    }
    if ("async" in node && node.async === true) facts.asynchrony.push(fact(node, "async"));
    if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await))
      facts.asynchrony.push(fact(node, "await"));
    const literal = literalOf(node);
    if (literal !== undefined) facts.strings.push(fact(node, literal));
    if (node.type === "ClassProperty" || node.type === "ClassPrivateProperty") {
      if (node.static && node.readonly !== true)
        facts.moduleState.push(fact(node, `static ${sourceOf(node.key)}`));
    }
  });

  for (const statement of program.body) {
    const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
    // `declare let x` only says that a variable exists elsewhere.
    if (node?.type !== "VariableDeclaration" || node.kind === "const" || node.declare === true) continue;
    for (const { id } of node.declarations) facts.moduleState.push(fact(node, sourceOf(id)));
  }
  return facts;
}

function literalOf(node: Node | null | undefined): string | undefined {
  if (node?.type === "StringLiteral") return node.value;
  return node?.type === "TemplateLiteral" && node.expressions.length === 0
    ? (node.quasis[0]!.value.cooked ?? undefined)
    : undefined;
}

function importedModule(node: Node): Node | null | undefined {
  switch (node.type) {
    case "ImportDeclaration":
    case "ExportNamedDeclaration":
    case "ExportAllDeclaration":
    case "ImportExpression":
    case "TSImportType":
      return node.source;
    case "TSExternalModuleReference":
      return node.expression;
    case "CallExpression":
      return isRequire(node.callee) ? node.arguments[0] : undefined;
    default:
      return undefined;
  }
}

function isRequire(callee: Node): boolean {
  return callee.type === "Identifier" && callee.name === "require";
}

/**
 * Whether an identifier stands alone. This is not the case for `x` in `a.x`, in `{ x: 1 }` or in the declaration of a
 * member `x()`.
 */
function isName(ancestors: TraversalAncestors): boolean {
  const { node: parent, key } = ancestors.at(-1)!;
  if (key === "property" || key === "key") return "computed" in parent && parent.computed === true;
  if (parent.type === "TSQualifiedName") return key === "left";
  return key !== "imported" && parent.type !== "TSEnumMember";
}

/** `new Date(ms)` reads no clock. */
function isGivenDate(name: string, ancestors: TraversalAncestors): boolean {
  const parent = ancestors.at(-1)!.node;
  return name === "Date" && parent.type === "NewExpression" && parent.arguments.length === 1;
}
