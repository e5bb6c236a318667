// Turns the subcommands into a tree for commander, which parses the command line, finds the action, and writes the help.
//
// commander gets no defaults, variables or checks of values. They belong to config/, where a file is a further source. Its errors are
// replaced by Basalt's own sentences.
import { Argument, Command, CommanderError, Option } from "commander";
import { BasaltError } from "../base/index";
import {
  badOption,
  defaultOf,
  fileKind,
  loadOptions,
  nearest,
  optionName,
  optional,
  unknownName,
} from "../config/index";
import type { GivenValue, OptionTable } from "../config/index";
import { ExitCode } from "./serve";
import type { Invocation, Listing, Outcome, Runnable, Subcommand, Terminal } from "./subcommand";

const HELP_WIDTH = 132;
const OPTION_WIDTH = 28;
const CONFIG_OPTION = optional(fileKind, "read options from this TOML file");
const MISUSES = ["commander.unknownCommand", "commander.missingArgument", "commander.excessArguments"];

/** Parses one command line, and runs it. */
export class Program {
  readonly root = new Command("basalt");
  private readonly unloaded = new Map<Command, Listing[2]>();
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

  list([form, summary, load]: Listing): void {
    this.unloaded.set(addCommand(this.root, form, summary), load);
  }

  /** Adds `basalt help`. Call it after all other commands are listed that it should offer. */
  listHelp(): void {
    const topics = this.root.commands.map((command) => command.name());
    const help = addCommand(this.root, "help [COMMAND]", "show this help, or that of a command").aliases([
      "--help",
      "-h",
    ]);
    help
      .addArgument(Object.assign(new Argument("[COMMAND]"), { argChoices: topics }))
      .allowUnknownOption()
      .allowExcessArguments();
    help.action(async () => {
      const topic = this.root.commands.find(
        (command) => topics.includes(command.name()) && command.name() === help.args[0],
      );
      if (topic !== undefined) await this.load(topic);
      (topic ?? this.root).outputHelp();
    });
  }

  async loadAll(): Promise<void> {
    for (const command of this.root.commands) await this.load(command);
  }

  /** Returns the exit code. */
  async run(): Promise<number> {
    try {
      await this.root.parseAsync(this.words, { from: "user" });
      const outcome = await this.outcome;
      return typeof outcome === "number"
        ? outcome
        : outcome === false
          ? ExitCode.cannotStart
          : ExitCode.stopped;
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

  /** Gives a command its options and actions. Options belong to the command, so they may stand before or after the action. */
  define(command: Command, definition: Subcommand): void {
    const { options, switches = {}, loadWithFile, epilogue } = definition;
    const table: OptionTable = { ...(loadWithFile && { config: CONFIG_OPTION }), ...options };
    const given: Given = { flags: [], switches: new Set() };
    for (const [flag, meaning] of Object.entries(switches))
      command.option(flag, meaning).on(`option:${flag.slice(2)}`, () => given.switches.add(flag));
    for (const [key, option] of Object.entries(table)) {
      const [place, shown] = [`--${optionName(key)}`, defaultOf(option)];
      const flag = new Option(
        `${place} <${option.kind.placeholder}>`,
        option.meaning + (shown === undefined ? "" : ` [${shown}]`),
      );
      command.addOption(Object.assign(flag, { argChoices: option.kind.words }));
      command.on(`option:${flag.name()}`, (text: string) => {
        if (given.flags.some((flag) => flag.key === key))
          throw badOption(`${place} is given more than once.`);
        if (text.startsWith("--") && !this.words.includes(`${place}=${text}`)) throw valueMissing(place);
        given.flags.push({ key, text, place });
      });
    }
    command.option("-h, --help", "show this help").on("option:help", () => command.help());
    command.usage(definition.usage ?? "COMMAND [OPTIONS]").description(definition.description);
    if ("run" in definition && definition.argument !== undefined) command.argument(definition.argument);
    if (epilogue !== undefined) command.addHelpText("after", `\n${epilogue}`);
    const attach = (
      target: Command,
      runnable: Runnable<Invocation<Record<string, unknown>>> | undefined,
    ): void => {
      target.enablePositionalOptions(false).exitOverride((error) => {
        throw this.refusal(error, target, command, definition, given);
      });
      if (runnable !== undefined)
        target.action(
          () =>
            void (this.outcome = runnable.run(this.invocation(target, definition, given), ...target.args)),
        );
    };
    attach(command, "actions" in definition ? undefined : definition);
    for (const [form, action] of Object.entries("actions" in definition ? definition.actions : {})) {
      const target = addCommand(command, form, action.meaning);
      for (const name of form.split(" ").slice(1)) target.argument(name);
      attach(target, action);
    }
  }

  private invocation(
    command: Command,
    { options, loadWithFile }: Subcommand,
    { flags, switches }: Given,
  ): Invocation<Record<string, unknown>> {
    const { terminal } = this;
    const sources = { flags, environment: terminal.environment };
    return {
      ...terminal,
      action: command.name(),
      options:
        loadWithFile?.(sources) ??
        loadOptions(options, sources, (doubt) => terminal.complain(`Warning: ${doubt}.`)),
      switches,
      misuse: (problem) => misuse(command, problem),
    };
  }

  /** Replaces an error that commander has found in `target`, which is `command` or one of its actions. */
  private refusal(
    error: CommanderError,
    target: Command,
    command: Command,
    definition: Subcommand,
    { flags }: Given,
  ): Error {
    const { options, misused } = definition;
    const { args, registeredArguments: expected } = target;
    const seeHelp = `See ${command.name()} --help.`;
    const unexpected = (word: string): Error => {
      const follows = ({ text }: GivenValue): boolean =>
        this.words.some((each, at) => each === word && this.words[at - 1]!.endsWith(text));
      const secret = flags.find((flag) => options[flag.key]?.kind.isSecret === true && follows(flag));
      return badOption(
        secret === undefined
          ? `Unexpected argument \`${word}\`: options begin with --. ${seeHelp}`
          : `Unexpected argument after the value of ${secret.place}: if that value has spaces, put it in quotes.`,
      );
    };
    if (misused !== undefined && MISUSES.includes(error.code)) {
      const sentence = misused(args);
      return sentence === undefined ? command.help({ error: true }) : badOption(sentence);
    }
    switch (error.code) {
      case "commander.optionMissingArgument":
        return valueMissing(this.words.at(-1)!);
      case "commander.unknownOption": {
        const word = args.find((each) => /^-./.test(each))!;
        const [, name] = /^--([^=]+)/.exec(word) ?? [];
        if (name === undefined) return unexpected(word);
        if (name === "config")
          return badOption(`\`${command.name()}\` reads no configuration file: remove --config.`);
        return badOption(`${unknownName(options, `--${name}`, name, "--")} ${seeHelp}`);
      }
      case "commander.unknownCommand":
        return unknownCommand(target);
      case "commander.missingArgument":
        return misuse(target, `${expected[args.length]!.name()} is missing`);
      case "commander.excessArguments":
        if (target === command && expected.length === 0) return unexpected(args[0]!);
        return misuse(target, `\`${args[expected.length]}\` is one argument too many`);
      default:
        return error;
    }
  }
}

interface Given {
  readonly flags: GivenValue[];
  readonly switches: Set<string>;
}

/** `form` is its line in the parent's help, such as `add ID [learner]`. */
export function addCommand(parent: Command, form: string, summary: string): Command {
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
