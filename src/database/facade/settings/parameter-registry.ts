// All parameters of a server: finds them by name or pattern, sets several of them together or none, and remembers which
// were changed, for CONFIG REWRITE. The values themselves are in LiveSettings and in the parameters.
import { assert } from "../../../base/primitives/index";
import type { ByteString, Glob } from "../../../base/primitives/index";
import type { LiveSettings } from "./live-settings";
import type { Parameter } from "./parameter";

/** A changed value. The file has options of `serve` at its top level, and all other parameters in the table [redis]. */
export interface ChangedParameter {
  readonly name: string;
  readonly isOption: boolean;
  readonly value: ByteString;
}

/** Writes changed parameters to the configuration file. Resolves with a description of the problem if that fails. */
export type ConfigRewriter = (changed: readonly ChangedParameter[]) => Promise<string | undefined>;

export interface SetFailure {
  /** Undefined if no parameter has that name. */
  readonly problem: string | undefined;
  readonly name: ByteString;
}

type Pair = readonly [name: ByteString, value: ByteString];

export class ParameterRegistry {
  /** Undefined if the server was started without a configuration file. */
  readonly rewriter: ConfigRewriter | undefined;
  private readonly byName = new Map<string, Parameter>();
  private readonly changedParameters = new Set<Parameter>();

  constructor(
    readonly settings: LiveSettings,
    private readonly parameters: readonly Parameter[],
    rewriter?: ConfigRewriter,
  ) {
    this.rewriter = rewriter;
    for (const parameter of parameters) {
      for (const name of [parameter.name, ...parameter.aliases]) {
        assert(!this.byName.has(name), "a parameter has a name of its own");
        this.byName.set(name, parameter);
      }
    }
  }

  find(name: ByteString): Parameter | undefined {
    return this.byName.get(name.toLowerCase());
  }

  get names(): readonly string[] {
    return [...this.byName.keys()];
  }

  /** The parameters that a name or a pattern stands for. A plain name is returned in the spelling of the request. */
  matching(pattern: ByteString | Glob): { readonly name: ByteString; readonly parameter: Parameter }[] {
    if (typeof pattern === "string") {
      const parameter = this.byName.get(pattern.toLowerCase());
      return parameter === undefined ? [] : [{ name: pattern, parameter }];
    }
    const found = [];
    for (const [name, parameter] of this.byName) if (pattern.matches(name)) found.push({ name, parameter });
    return found;
  }

  /** Sets all given parameters or none. Returns the first problem. */
  set(pairs: readonly Pair[]): SetFailure | undefined {
    const judged = this.judge(pairs);
    if ("name" in judged) return judged;
    for (const { parameter, apply } of judged) {
      apply();
      if (parameter.access === "mutable") this.changedParameters.add(parameter);
    }
    return undefined;
  }

  /** The first problem that `set` would find. Changes nothing. */
  check(pairs: readonly Pair[]): SetFailure | undefined {
    const judged = this.judge(pairs);
    return "name" in judged ? judged : undefined;
  }

  /** Sets a value that CONFIG SET has given the whole cluster. */
  adopt(name: ByteString, value: ByteString): SetFailure | undefined {
    const parameter = this.find(name);
    if (parameter !== undefined) this.changedParameters.add(parameter);
    return this.load(name, value);
  }

  private judge(pairs: readonly Pair[]): SetFailure | readonly { parameter: Parameter; apply: () => void }[] {
    const parameters: Parameter[] = [];
    // Like Redis, this checks all names before the first value.
    for (const [name] of pairs) {
      const parameter = this.find(name);
      if (parameter === undefined) return { name, problem: undefined };
      if (parameter.access === "immutable" || parameter.access === "protected") {
        return { name, problem: `can't set ${parameter.access} config` };
      }
      if (parameters.includes(parameter)) {
        return { name, problem: "duplicate parameter" };
      }
      parameters.push(parameter);
    }
    const judged: { parameter: Parameter; apply: () => void }[] = [];
    for (const [at, [name, value]] of pairs.entries()) {
      const parameter = parameters[at]!;
      const problem = parameter.whyFixedNow?.();
      const answer = problem === undefined ? parameter.judge(value) : { problem };
      if ("problem" in answer) return { name, problem: answer.problem };
      judged.push({ parameter, apply: answer.value });
    }
    return judged;
  }

  /** Sets a parameter at the start of the server. This is also allowed for parameters that cannot change later. */
  load(name: ByteString, value: ByteString): SetFailure | undefined {
    const answer = this.find(name)?.judge(value);
    if (answer === undefined) return { name, problem: undefined };
    if ("problem" in answer) return { name, problem: answer.problem };
    answer.value();
    return undefined;
  }

  /** The parameters that CONFIG SET has changed since the start. */
  changed(): readonly ChangedParameter[] {
    return this.parameters
      .filter((parameter) => this.changedParameters.has(parameter))
      .map((parameter) => ({
        name: parameter.option ?? parameter.name,
        isOption: parameter.option !== undefined,
        value: parameter.get(),
      }));
  }
}
