// Random items and expressions over few names and values, so that conditions often hold and paths often exist.
// This file is shared by tests and holds no test.
import type { AttributeValue, Item } from "../../../../src/protocols/dynamodb/store/index";
import type { SeededRandom } from "../../../../src/base/primitives/index";

const NAMES = ["a", "b", "c", "d"];
export const SCALARS = {
  S: ["a", "ab", "abc", "b", "z", "é"],
  N: ["-10", "-1.5", "0", "0.001", "1", "2", "3", "10", "12345678901234567890.5"],
  B: ["AA==", "AAE=", "YQ==", "YWI=", "/w=="],
} as const;
const SCALAR_TYPES = ["S", "N", "B"] as const;

/** Makes the expressions of one request, and collects their placeholders. */
export class RandomRequest {
  private readonly names: Record<string, string> = {};
  private readonly values: Item = {};

  constructor(private readonly random: SeededRandom) {}

  get placeholders(): object {
    return {
      ...(Object.keys(this.names).length > 0 && { ExpressionAttributeNames: this.names }),
      ...(Object.keys(this.values).length > 0 && { ExpressionAttributeValues: this.values }),
    };
  }

  scalar(type = this.random.pick(SCALAR_TYPES)): AttributeValue {
    return { [type]: this.random.pick<string>(SCALARS[type]) };
  }

  set(): AttributeValue {
    const type = this.random.pick(SCALAR_TYPES);
    return {
      [`${type}S`]: this.random.shuffle<string>([...SCALARS[type]]).slice(0, this.random.between(1, 3)),
    };
  }

  list(depth = 1): AttributeValue {
    return { L: Array.from({ length: this.random.below(4) }, () => this.value(depth + 1)) };
  }

  value(depth = 0): AttributeValue {
    const { random } = this;
    const kind = random.below(depth < 2 ? 10 : 6);
    if (kind < 4) return this.scalar();
    if (kind === 4) return random.pick([{ BOOL: true }, { BOOL: false }, { NULL: true }]);
    if (kind === 5) return this.set();
    return kind < 8 ? this.list(depth) : { M: this.item(depth + 1) };
  }

  item(depth = 0): Item {
    return Object.fromEntries(
      NAMES.filter(() => this.random.chance(0.75)).map((name) => [name, this.value(depth)]),
    );
  }

  placeholder(value: AttributeValue): string {
    const key = `:v${Object.keys(this.values).length}`;
    this.values[key] = value;
    return key;
  }

  path(first = this.random.pick(NAMES)): string {
    const { random } = this;
    let path = first;
    if (random.chance(0.2)) {
      path = `#${first}`;
      this.names[path] = first;
    }
    while (random.chance(0.2)) path += random.chance(0.5) ? `.${random.pick(NAMES)}` : `[${random.below(3)}]`;
    return path;
  }

  condition(depth = 0): string {
    const { random } = this;
    const kind = random.below(depth < 3 ? 12 : 8);
    const path = kind < 8 ? this.path() : "";
    const scalar = (type?: "S" | "N" | "B"): string => this.placeholder(this.scalar(type));
    if (kind === 0)
      return `${path} ${random.pick(["=", "<>"])} ${random.chance(0.7) ? scalar() : this.placeholder(this.set())}`;
    if (kind === 1) return `${path} ${random.pick(["<", "<=", ">", ">="])} ${scalar()}`;
    if (kind === 2)
      return `${path} BETWEEN ${this.placeholder({ N: "-1.5" })} AND ${this.placeholder({ N: random.pick(["0", "3"]) })}`;
    if (kind === 3) return `${path} IN (${scalar()}, ${scalar()})`;
    if (kind === 4) return `${random.pick(["attribute_exists", "attribute_not_exists"])}(${path})`;
    if (kind === 5)
      return `attribute_type(${path}, ${this.placeholder({ S: random.pick(["S", "N", "SS", "L", "M", "NULL"]) })})`;
    if (kind === 6)
      return random.chance(0.5) ? `begins_with(${path}, ${scalar("S")})` : `contains(${path}, ${scalar()})`;
    if (kind === 7) return `size(${path}) ${random.pick(["=", "<", ">="])} ${scalar("N")}`;
    if (kind === 8) return `NOT (${this.condition(3)})`;
    const junction = `${this.condition(depth + 1)} ${random.pick(["AND", "or"])} ${this.condition(depth + 1)}`;
    return kind === 9 ? `(${junction})` : junction;
  }

  /** Its paths begin with different names. */
  projection(): string {
    return this.someNames()
      .map((name) => this.path(name))
      .join(", ");
  }

  update(): string {
    const { random } = this;
    const sections = new Map<string, string[]>();
    for (const name of this.someNames()) {
      const section = random.pick(["SET", "SET", "SET", "REMOVE", "ADD", "DELETE"]);
      const path = this.path(name);
      const operand = (): string =>
        this.placeholder(section === "ADD" && random.chance(0.5) ? this.scalar("N") : this.set());
      const action =
        section === "SET"
          ? `${path} = ${this.term(path)}`
          : section === "REMOVE"
            ? path
            : `${path} ${operand()}`;
      sections.set(section, [...(sections.get(section) ?? []), action]);
    }
    return [...sections].map(([section, actions]) => `${section} ${actions.join(", ")}`).join(" ");
  }

  private term(target: string): string {
    const { random } = this;
    const kind = random.below(7);
    const orElse = (value: AttributeValue): string => `if_not_exists(${target}, ${this.placeholder(value)})`;
    if (kind === 0)
      return `${orElse(this.scalar("N"))} ${random.pick(["+", "-"])} ${this.placeholder(this.scalar("N"))}`;
    if (kind === 1) return `list_append(${orElse(this.list())}, ${this.placeholder(this.list())})`;
    return kind === 2 ? orElse(this.value()) : this.placeholder(this.value());
  }

  private someNames(): string[] {
    return this.random.shuffle([...NAMES]).slice(0, this.random.between(1, 3));
  }
}
