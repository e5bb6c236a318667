// Parses conditions, filters and key conditions. From the weakest binding to the strongest:
//
//   condition = and { OR and }         and = not { AND not }         not = NOT not | primary
//   primary   = operand comparator operand | operand BETWEEN operand AND operand | operand IN ( operand, … )
//             | function ( operand, … ) | ( condition )
//   operand   = path | :value | size ( operand ) | ( operand )
import { VALUE_TYPES } from "../requests/items";
import { compareValues, typeOf } from "../store/index";
import type { AttributeValue, Condition, Operand, Test } from "../store/index";
import { CONDITION_FUNCTIONS, NO_OPERAND, Parser, UPDATE_FUNCTIONS, shownPath } from "./parser";
import type { Placeholders } from "./placeholders";

const MAX_IN_OPERANDS = 100;

/** After an opening parenthesis, it is not known yet which of the two follows. */
type Node = Condition | Operand;

export function parseCondition(field: string, source: string, placeholders: Placeholders): Condition {
  const parser = new Parser(field, source, placeholders);
  const condition = new ConditionParser(parser).whole();
  parser.end();
  return condition;
}

function isOperand(node: Node): node is Operand {
  return node.kind === "path" || node.kind === "value" || node.kind === "size";
}

class ConditionParser {
  private readonly parenthesized = new Set<Node>();

  constructor(private readonly parser: Parser) {}

  whole(): Condition {
    return this.asCondition(this.junction("OR"));
  }

  private junction(kind: "OR" | "AND"): Node {
    const { parser } = this;
    const part = (): Node => (kind === "OR" ? this.junction("AND") : this.negation());
    const first = part();
    if (parser.peek().toUpperCase() !== kind) return first;
    const conditions = [this.asCondition(first)];
    while (parser.take(kind)) {
      parser.countOperator();
      conditions.push(this.asCondition(part()));
    }
    return { kind, conditions };
  }

  private negation(): Node {
    const { parser } = this;
    if (!parser.take("NOT")) return this.comparison();
    parser.countOperator();
    return { kind: "NOT", condition: this.asCondition(parser.nested(() => this.negation())) };
  }

  private comparison(): Node {
    const { parser } = this;
    const first = this.atom();
    const kind = parser.take("=", "<>", "<", "<=", ">", ">=", "BETWEEN", "IN");
    if (kind === undefined) return first;
    parser.countOperator();
    const subject = this.asOperand(first);
    const others = kind === "IN" ? this.operandList() : [this.operand()];
    if (kind === "BETWEEN") {
      parser.expect("AND");
      others.push(this.operand());
    }
    return this.checked({ kind, operands: [subject, ...others] });
  }

  private atom(): Node {
    const { parser } = this;
    if (parser.peek() === "(") {
      const inner = parser.enclosed(() => this.junction("OR"));
      if (this.parenthesized.has(inner)) parser.note("The expression has redundant parentheses;");
      this.parenthesized.add(inner);
      return inner;
    }
    const name = parser.functionName();
    return name === undefined ? parser.pathOrValue() : this.call(name, this.operandList());
  }

  private call(name: string, operands: Test["operands"]): Node {
    const { parser } = this;
    if (name === "size") {
      parser.checkCount(name, operands, 1);
      parser.checkType(name, operands[0], "S", "B", "SS", "NS", "BS", "L", "M");
      return { kind: name, of: operands[0] };
    }
    const kind = CONDITION_FUNCTIONS.find((each) => each === name);
    if (kind === undefined) {
      parser.note(
        UPDATE_FUNCTIONS.some((each) => each === name)
          ? `The function is not allowed in a condition expression; function: ${name}`
          : `Invalid function name; function: ${name}`,
      );
      return { kind: "contains", operands };
    }
    parser.checkCount(name, operands, kind.endsWith("exists") ? 1 : 2);
    return this.checked({ kind, operands });
  }

  private operand(): Operand {
    return this.asOperand(this.atom());
  }

  private operandList(): [Operand, ...Operand[]] {
    return this.parser.enclosed(() => this.parser.list(() => this.operand()));
  }

  private asOperand(node: Node): Operand {
    if (isOperand(node)) return node;
    if (!CONDITION_FUNCTIONS.some((name) => name === node.kind)) throw this.parser.unexpected();
    this.noteMisuse(node.kind);
    return NO_OPERAND;
  }

  private asCondition(node: Node): Condition {
    if (!isOperand(node)) return node;
    if (node.kind !== "size") throw this.parser.unexpected();
    this.noteMisuse(node.kind);
    return { kind: "attribute_exists", operands: [node] };
  }

  private noteMisuse(name: string): void {
    this.parser.note(`The function is not allowed to be used this way in an expression; function: ${name}`);
  }

  private checked(test: Test): Test {
    const { parser } = this;
    const { kind, operands } = test;
    const [subject, ...others] = operands;
    if (kind.startsWith("attribute_")) parser.checkIsPath(kind, subject);
    if (subject.kind === "path") {
      const shown = JSON.stringify(subject.path);
      if (others.some((other) => other.kind === "path" && JSON.stringify(other.path) === shown))
        parser.note(
          `The first operand must be distinct from the remaining operands for this operator or function; operator: ${kind}, first operand: ${shownPath(subject.path)}`,
        );
    }
    if (["<", "<=", ">", ">=", "BETWEEN"].includes(kind))
      for (const operand of operands) parser.checkType(kind, operand, "S", "N", "B");
    if (kind === "begins_with") for (const operand of operands) parser.checkType(kind, operand, "S", "B");
    if (kind === "IN" && others.length > MAX_IN_OPERANDS)
      parser.note(`The IN operator is provided with too many operands; number of operands: ${others.length}`);
    const [second, third] = others;
    if (kind === "attribute_type" && second !== undefined) this.checkTypeName(second);
    if (kind === "BETWEEN" && second?.kind === "value" && third?.kind === "value")
      this.checkBounds(second.value, third.value);
    return test;
  }

  private checkTypeName(operand: Operand): void {
    this.parser.checkType("attribute_type", operand, "S");
    if (operand.kind === "path")
      this.parser.note(
        "Incorrect operand type for operator or function; operator or function: attribute_type, operand type: {NS,SS,L,BS,N,M,B,BOOL,NULL,S}",
      );
    const name = operand.kind === "value" ? operand.value.S : undefined;
    if (name !== undefined && !VALUE_TYPES.includes(name))
      this.parser.note(
        `Invalid attribute type name found; type: ${name.slice(0, 100)}, valid types: {${VALUE_TYPES.join(",")}}`,
      );
  }

  private checkBounds(lower: AttributeValue, upper: AttributeValue): void {
    if (compareValues(lower, upper) <= 0) return;
    const shown = (value: AttributeValue): string =>
      `AttributeValue: {${typeOf(value)}:${(value.S ?? value.N ?? value.B ?? "").slice(0, 1024)}}`;
    const demand =
      typeOf(lower) === typeOf(upper)
        ? "upper bound to be greater than or equal to lower bound"
        : "same data type for lower and upper bounds";
    this.parser.note(
      `The BETWEEN operator requires ${demand}; lower bound operand: ${shown(lower)}, upper bound operand: ${shown(upper)}`,
    );
  }
}
