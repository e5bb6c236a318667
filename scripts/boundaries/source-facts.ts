// Extracts the facts that the rules need from the syntax tree of a file: its imports, the globals it uses and its state
// at module level. It needs no type information, so checking the whole tree takes a second.
import * as ts from "typescript";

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
  const file = ts.createSourceFile(path, text, ts.ScriptTarget.ES2023, true);
  const facts: Gathered = {
    imports: [],
    names: [],
    members: [],
    asynchrony: [],
    moduleState: [],
    strings: [],
  };
  const fact = (node: ts.Node, found: string): Fact => ({
    text: found,
    line: file.getLineAndCharacterOfPosition(node.getStart(file)).line + 1,
  });

  const visit = (node: ts.Node): void => {
    const module = importedModule(node);
    if (module !== undefined) facts.imports.push(fact(node, module));
    if (ts.isIdentifier(node) && isName(node) && !isGivenDate(node)) facts.names.push(fact(node, node.text));
    if (ts.isPropertyAccessExpression(node) && ts.isIdentifier(node.expression)) {
      facts.members.push(fact(node, `${node.expression.text}.${node.name.text}`));
    }
    if (node.kind === ts.SyntaxKind.AsyncKeyword) facts.asynchrony.push(fact(node, "async"));
    if (ts.isAwaitExpression(node) || node.kind === ts.SyntaxKind.AwaitKeyword) {
      facts.asynchrony.push(fact(node, "await"));
    }
    if (ts.isStringLiteralLike(node)) facts.strings.push(fact(node, node.text));
    if (ts.isPropertyDeclaration(node) && isAssignableStatic(node)) {
      facts.moduleState.push(fact(node, `static ${node.name.getText(file)}`));
    }
    ts.forEachChild(node, visit);
  };
  visit(file);

  for (const statement of file.statements) {
    if (!ts.isVariableStatement(statement) || isDeclared(statement)) continue;
    if ((statement.declarationList.flags & ts.NodeFlags.Const) !== 0) continue;
    for (const { name } of statement.declarationList.declarations) {
      facts.moduleState.push(fact(statement, name.getText(file)));
    }
  }
  return facts;
}

function importedModule(node: ts.Node): string | undefined {
  let name: ts.Node | undefined;
  if (ts.isImportDeclaration(node) || ts.isExportDeclaration(node)) name = node.moduleSpecifier;
  else if (ts.isExternalModuleReference(node)) name = node.expression;
  else if (ts.isImportTypeNode(node))
    name = ts.isLiteralTypeNode(node.argument) ? node.argument.literal : undefined;
  else if (ts.isCallExpression(node) && isLoad(node.expression)) name = node.arguments[0];
  return name !== undefined && ts.isStringLiteralLike(name) ? name.text : undefined;
}

function isLoad(callee: ts.Expression): boolean {
  return (
    callee.kind === ts.SyntaxKind.ImportKeyword || (ts.isIdentifier(callee) && callee.text === "require")
  );
}

/**
 * Whether an identifier stands alone. This is not the case for `x` in `a.x`, in `{ x: 1 }` or in the declaration of a
 * member `x()`.
 */
function isName(node: ts.Identifier): boolean {
  const parent = node.parent;
  if (ts.isPropertyAccessExpression(parent)) return parent.name !== node;
  if (ts.isQualifiedName(parent)) return parent.right !== node;
  if (ts.isBindingElement(parent)) return parent.propertyName !== node;
  if (ts.isImportSpecifier(parent) || ts.isExportSpecifier(parent)) return parent.propertyName !== node;
  if (ts.isPropertyAssignment(parent) || ts.isEnumMember(parent)) return parent.name !== node;
  if (ts.isTypeElement(parent) || ts.isClassElement(parent)) return parent.name !== node;
  return true;
}

function isAssignableStatic(node: ts.PropertyDeclaration): boolean {
  const kinds = new Set(node.modifiers?.map((modifier) => modifier.kind));
  return kinds.has(ts.SyntaxKind.StaticKeyword) && !kinds.has(ts.SyntaxKind.ReadonlyKeyword);
}

/** `declare let x` only says that a variable exists elsewhere. */
function isDeclared(statement: ts.VariableStatement): boolean {
  return statement.modifiers?.some((modifier) => modifier.kind === ts.SyntaxKind.DeclareKeyword) ?? false;
}

/** `new Date(ms)` reads no clock. */
function isGivenDate({ text, parent }: ts.Identifier): boolean {
  return text === "Date" && ts.isNewExpression(parent) && (parent.arguments?.length ?? 0) === 1;
}
