// Turns the subcommands into a tree for commander, which parses the command line, finds the action, and writes the help.
//
// commander gets no defaults, variables or checks of values. They belong to config/, where a file is a further source. Its errors are
// replaced by Basalt's own sentences.
import { Argument, Command, CommanderError, Option } from "commander";
import { BasaltError } from "../base/primitives/index";
import {
  badOption,
  defaultOf,
  fileKind,
  loadOptions,
  nearest,
  optionName,
  optional,
  unknownName,
} from "../base/config/index";
import type { GivenValue, OptionTable } from "../base/config/index";
import { ExitCode } from "./serve";
import type { Invocation, Loader, Outcome, Runnable, Subcommand, Terminal } from "./subcommand";

const HELP_WIDTH = 132;
const OPTION_WIDTH = 28;
const CONFIG_OPTION = optional(fileKind, "read options from this TOML file");
const MISUSES = ["commander.unknownCommand", "commander.missingArgument", "commander.excessArguments"];

/** Parses one command line, and runs it. */
export class Program {
  readonly root = new Command("basalt");
  private readonly unloaded = new Map<Command, Loader>();
  private outcome: Outcome | Promise<Outcome> = undefined;

  constructor(
    private readonly words: readonly string[],
    private readonly terminal: Terminal,
  ) {
    const { print } = terminal;
    this.root
      .enablePositionalOptions()
      .helpOption(false)
      .configureOutput({ writeOut: print, writeErr: print, outputError: () => undefined })
      .configureHelp({
        helpWidth: HELP_WIDTH,
        // A longer option pushes only its own meaning to the right.
        longestOptionTermLength: ({ options }) => (options.length === 0 ? 0 : OPTION_WIDTH),
        subcommandTerm: (command) => `${command.name()} ${command.usage()}`,
        optionTerm: ({ flags }) => flags.replace(/[<>]/g, ""),
        optionDescription: ({ description }) => description,
      })
      .hook("preSubcommand", (_, command) => this.load(command))
      .exitOverride((error) => {
        throw error.code === "commander.help" ? error : unknownCommand(this.root);
      });
  }

  list(form: string, summary: string, load: Loader): void {
    this.unloaded.set(addCommand(this.root, form, summary), load);
  }

  /** Adds `basalt help`. Call it after all other commands are listed that it should offer. */
  listHelp(): void {
    const topics = new Map(this.root.commands.map((command) => [command.name(), command]));
    const argument = Object.assign(new Argument("[COMMAND]"), { argChoices: [...topics.keys()] });
    const help = this.addBuiltIn("help [COMMAND]", "show this help, or that of a command");
    help.addArgument(argument).action(async (name: string) => {
      const topic = topics.get(name) ?? this.root;
      await this.load(topic);
      topic.outputHelp();
    });
  }

  /** A command that can also be written as an option, such as `--version` or `-v`. It ignores further words. */
  addBuiltIn(form: string, summary: string): Command {
    const command = addCommand(this.root, form, summary).allowUnknownOption().allowExcessArguments();
    return command.aliases([`--${command.name()}`, `-${form[0]}`]);
  }

  async loadAll(): Promise<void> {
    for (const command of this.root.commands) await this.load(command);
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    try {
      await this.root.parseAsync(this.words, { from: "user" });
      const outcome = await this.outcome;
      if (typeof outcome === "number") return outcome;
      return outcome === false ? ExitCode.cannotStart : ExitCode.stopped;
    } catch (error) {
      if (error instanceof CommanderError) return error.exitCode;
      if (!(error instanceof BasaltError)) throw error;
      this.terminal.complain(error.message);
      return ExitCode.cannotStart;
    }
  }

  private async load(command: Command): Promise<void> {
    const load = this.unloaded.get(command);
    this.unloaded.delete(command);
    if (load !== undefined) this.define(command, await load());
  }

  /** Gives a command its options and actions. */
  define(command: Command, definition: Subcommand): void {
    const parser = new SubcommandParser(command, definition, this.words, this.terminal);
    const attach = (target: Command, runnable: Runnable<Call>): void =>
      void target.action(() => {
        this.outcome = runnable.run(parser.callOf(target), ...target.args);
      });
    if ("run" in definition) {
      if (definition.argument !== undefined) command.argument(definition.argument);
      return attach(command, definition);
    }
    for (const [form, action] of Object.entries(definition.actions)) {
      const target = addCommand(command, form, action.meaning);
      for (const name of form.split(" ").slice(1)) target.argument(name);
      attach(parser.watch(target), action);
    }
  }
}

type Call = Invocation<Record<string, unknown>>;

/** Collects the options of one subcommand. They may stand before or after its action. */
class SubcommandParser {
  private readonly flags: GivenValue[] = [];
  private readonly switches = new Set<string>();

  constructor(
    private readonly command: Command,
    private readonly definition: Subcommand,
    private readonly words: readonly string[],
    private readonly terminal: Terminal,
  ) {
    const { usage = "COMMAND [OPTIONS]", description, epilogue, switches = {} } = definition;
    this.watch(command).usage(usage).description(description);
    if (epilogue !== undefined) command.addHelpText("after", `\n${epilogue}`);
    for (const [flag, meaning] of Object.entries(switches))
      command.option(flag, meaning, () => this.switches.add(flag));
    if (definition.loadWithFile !== undefined) this.addOption("config", CONFIG_OPTION);
    for (const [key, option] of Object.entries(definition.options)) this.addOption(key, option);
    command.option("-h, --help", "show this help", () => command.help());
  }

  /** `target` is the subcommand, or one of its actions. */
  watch(target: Command): Command {
    return target.enablePositionalOptions(false).exitOverride((error) => {
      throw this.refusal(error, target);
    });
  }

  callOf(target: Command): Call {
    const { definition, flags, switches, terminal } = this;
    const sources = { flags, environment: terminal.environment };
    const warn = (doubt: string): void => terminal.complain(`Warning: ${doubt}.`);
    const options = definition.loadWithFile?.(sources) ?? loadOptions(definition.options, sources, warn);
    return { ...terminal, action: target.name(), options, switches, misuse: (why) => misuse(target, why) };
  }

  private addOption(key: string, option: OptionTable[string]): void {
    const [place, shown] = [`--${optionName(key)}`, defaultOf(option)];
    const meaning = shown === undefined ? option.meaning : `${option.meaning} [${shown}]`;
    const flag = new Option(`${place} <${option.kind.placeholder}>`, meaning).argParser((text) => {
      if (this.flags.some((each) => each.key === key)) throw badOption(`${place} is given more than once.`);
      if (text.startsWith("--") && !this.words.includes(`${place}=${text}`)) throw valueMissing(place);
      return this.flags.push({ key, text, place });
    });
    this.command.addOption(Object.assign(flag, { argChoices: option.kind.words }));
  }

  private refusal(error: CommanderError, target: Command): Error {
    const { command, definition } = this;
    const { args, registeredArguments: expected } = target;
    if (definition.misused !== undefined && MISUSES.includes(error.code)) {
      const sentence = definition.misused(args);
      return sentence === undefined ? command.help({ error: true }) : badOption(sentence);
    }
    switch (error.code) {
      case "commander.optionMissingArgument":
        return valueMissing(this.words.at(-1)!);
      case "commander.unknownOption":
        return this.unexpected(args.find((each) => /^-./.test(each))!);
      case "commander.unknownCommand":
        return unknownCommand(target);
      case "commander.missingArgument":
        return misuse(target, `${expected[args.length]!.name()} is missing`);
      case "commander.excessArguments":
        if (target === command && expected.length === 0) return this.unexpected(args[0]!);
        return misuse(target, `\`${args[expected.length]}\` is one argument too many`);
      default:
        return error;
    }
  }

  /** A word after a secret may be a part of it, so it is not shown. */
  private unexpected(word: string): Error {
    const { words, flags, definition } = this;
    const command = this.command.name();
    const [, name] = /^--([^=]+)/.exec(word) ?? [];
    if (name === "config") return badOption(`\`${command}\` reads no configuration file: remove --config.`);
    if (name !== undefined)
      return badOption(`${unknownName(definition.options, `--${name}`, name, "--")} See ${command} --help.`);
    const before = words.filter((_, at) => words[at + 1] === word);
    const secret = flags.find(
      ({ key, text }) =>
        definition.options[key]?.kind.isSecret === true && before.some((each) => each.endsWith(text)),
    );
    return badOption(
      secret === undefined
        ? `Unexpected argument \`${word}\`: options begin with --. See ${command} --help.`
        : `Unexpected argument after the value of ${secret.place}: if that value has spaces, put it in quotes.`,
    );
  }
}

/** `form` is its line in the parent's help, such as `add ID [learner]`. */
function addCommand(parent: Command, form: string, summary: string): Command {
  const [name = "", ...rest] = form.split(" ");
  return parent
    .command(name)
    .helpCommand(false)
    .usage(rest.join(" ") || " ")
    .summary(summary);
}

/** The words of a command's name after `basalt`. */
function pathOf(command: Command): string[] {
  return command.parent === null ? [] : [...pathOf(command.parent), command.name()];
}

function misuse(command: Command, problem: string): BasaltError {
  const names = command.registeredArguments.map((each) => (each.required ? each.name() : `[${each.name()}]`));
  return badOption(`The command is \`${[...pathOf(command), ...names].join(" ")}\`, but ${problem}.`);
}

function valueMissing(flag: string): BasaltError {
  return badOption(`${flag} needs a value after it.`);
}

function unknownCommand(parent: Command): BasaltError {
  const [name = "", names] = [parent.args[0], parent.commands.map((command) => command.name())];
  const guess = nearest(name, names);
  const hint = guess === undefined ? `use one of ${names.join(", ")}.` : `did you mean ${guess}?`;
  return badOption(`Unknown command \`${[...pathOf(parent), name].join(" ")}\`: ${hint}`);
}
