// Runs random Lua programs on a redis-server and on Basalt, and shrinks each program whose notes or reply differ.
import { SeededRandom } from "../../../src/base/primitives/index";
import type { TypedReply } from "../../../src/formats/resp/index";
import { withShortestNumbers } from "../comparison";
import { inSharedWords } from "../older-words";
import type { ReferenceServer } from "../reference-server";
import { TypedClient, itemsOf, render } from "../typed-client";
import { CALL_MARK, ProgramMaker, commandsOf } from "./program-maker";
import type { Program } from "./program-maker";

const NOT_IN_REDIS_7_0 = new RegExp(
  [
    // It lacks these.
    /os\.clock|array_mt/,
    // It writes numbers in commands, and NaN in replies, otherwise than its successors.
    /^'[A-Z]+', .*\$(number|scalar)|\{double = \$/,
    // It can crash at a check of a command without its key, and at an uncaught table without a text in `err`.
    /acl_check_cmd\(\$|^error\((\{err = oneLine|\$\$newList|oneLineReply)/,
  ]
    .map(({ source }) => source)
    .join("|"),
);

const ALL_FUNCTIONS = `
  local names = {}
  for name, value in next, _G do
    if type(value) == 'function' then names[#names + 1] = name end
    for field, member in next, type(value) == 'table' and name ~= '_G' and value or {} do
      if type(member) == 'function' then names[#names + 1] = name .. '.' .. field end
    end
  end
  table.sort(names)
  return names`;

export class ProgramRun {
  /** The functions of libraries that have returned to a program, with equal results on both servers. */
  readonly compared = new Set<string>();

  private constructor(
    private readonly redis: TypedClient,
    private readonly basalt: TypedClient,
    private readonly isOlder: boolean,
  ) {}

  static async connect(reference: ReferenceServer, basaltPort: number): Promise<ProgramRun> {
    return new ProgramRun(
      await TypedClient.connect(reference.port),
      await TypedClient.connect(basaltPort),
      reference.isOlder,
    );
  }

  async close(): Promise<void> {
    await Promise.all([this.redis.close(), this.basalt.close()]);
  }

  /** All functions that a script can see. */
  async functionsOf(server: "redis" | "basalt"): Promise<string[]> {
    return itemsOf(await this[server].call("EVAL", ALL_FUNCTIONS, "0")).map(({ value }) => String(value));
  }

  /** Runs the program of a seed. Returns a description of the difference, if there is one. */
  async run(seed: number): Promise<string | undefined> {
    let program = new ProgramMaker(
      new SeededRandom(seed),
      this.isOlder ? NOT_IN_REDIS_7_0 : undefined,
    ).program();
    let difference = await this.differenceOf(program);
    if (difference === undefined) return undefined;
    const keepIfDifferent = async (smaller: Program): Promise<void> => {
      const found = await this.differenceOf(smaller);
      if (found !== undefined) [program, difference] = [smaller, found];
    };
    await keepIfDifferent({ ...program, ending: "return" });
    for (let at = program.statements.length - 1; at >= 0; at--)
      await keepIfDifferent({ ...program, statements: program.statements.toSpliced(at, 1) });
    const { statements, ending, form, protocol } = program;
    return [`seed ${seed}, a ${form} over RESP${protocol}:`, ...statements, ending, difference].join("\n");
  }

  private async differenceOf(program: Program): Promise<string | undefined> {
    const commands = [["HELLO", String(program.protocol)], ...commandsOf(program)];
    const [theirs, mine] = await Promise.all([this.redis.pipeline(commands), this.basalt.pipeline(commands)]);
    if (theirs.length < commands.length || mine.length < commands.length)
      throw new Error(
        `${mine.length < commands.length ? "Basalt" : "Redis"} has closed the connection at\n${commands.at(-2)![1]}`,
      );
    if (theirs.at(-1)!.value === null)
      throw new Error(
        `The grammar has a mistake: ${theirs.slice(-3).map(render).join(" ")}\n${program.statements.join("\n")}\n${program.ending}`,
      );
    const expected = this.linesOf(withShortestNumbers(theirs.at(-2)!, mine.at(-2)), theirs.at(-1)!);
    const found = this.linesOf(mine.at(-2)!, mine.at(-1)!);
    const at = expected.findIndex((line, index) => line !== found[index]);
    if (at >= 0) return `Redis:  ${expected[at]}\nBasalt: ${found[at]}`;
    if (program.form === "function") this.compared.add("redis.register_function");
    for (const line of expected) if (line.startsWith(CALL_MARK)) this.compared.add(line.split(" ")[1]!);
    return undefined;
  }

  private linesOf(reply: TypedReply, notes: TypedReply): string[] {
    const lines = [...String(notes.value).split("\n"), `reply ${render(reply)}`];
    return this.isOlder ? lines.map(inSharedWords) : lines;
  }
}
