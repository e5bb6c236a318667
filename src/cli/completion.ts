// `basalt completion`: writes a shell's completion from the tree of commands. The script holds all names, so Tab starts no process.
import type { Argument, Command, Option } from "commander";
import type { Program } from "./program";
import { subcommand } from "./subcommand";
import type { Subcommand, Terminal } from "./subcommand";

export function completionCommand(program: Program): Subcommand {
  const printing = (script: (commands: readonly Command[]) => string) => async (terminal: Terminal) => {
    await program.loadAll();
    terminal.print(script(program.root.commands));
  };
  return subcommand({
    usage: "bash|zsh",
    description:
      "Prints a script with which Tab completes the commands of basalt, their options, and the values of these.",
    options: {},
    actions: {
      bash: { meaning: "in ~/.bashrc: source <(basalt completion bash)", run: printing(bashScript) },
      zsh: {
        meaning: "in ~/.zshrc, after compinit: source <(basalt completion zsh)",
        run: printing(zshScript),
      },
    },
  });
}

/** The words that a value can be, or the kind of path that it is. */
function valuesOf(value: Option | Argument): readonly string[] | "FILE" | "DIR" {
  const name = "flags" in value ? /<(.*)>/.exec(value.flags)?.[1] : value.name();
  return name === "FILE" || name === "DIR" ? name : (value.argChoices ?? []);
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

function namesOf(commands: readonly Command[]): string {
  return quoted(commands.map((command) => command.name()).join(" "));
}

/** Each line of the `case` is for a command with an option that lacks its value, with an action, or alone. */
function bashScript(commands: readonly Command[]): string {
  const offer = (value: Option | Argument | undefined): string => {
    const values = value === undefined ? [] : valuesOf(value);
    if (typeof values !== "string") return `offered=${quoted(values.join(" "))}`;
    return `compopt -o ${values === "FILE" ? "default" : "dirnames"}`;
  };
  const cases = commands.flatMap((command) => {
    const { options, commands: actions, registeredArguments } = command;
    const name = command.name();
    return [
      ...options
        .filter(({ required }) => required)
        .map((option) => `"${name}|${option.long}|"*) ${offer(option)}`),
      `"${name}|"*"|-"*"|"*) offered=${quoted(options.map(({ long }) => long).join(" "))}`,
      ...actions.map((action) => `"${name}|"*" ${action.name()} "*) ${offer(action.registeredArguments[0])}`),
      `"${name}|"*) ${actions.length > 0 ? `offered=${namesOf(actions)}` : offer(registeredArguments[0])}`,
    ];
  });
  return `_basalt() {
  # COMP_WORDS would be divided at = and : too.
  local line=\${COMP_LINE:0:COMP_POINT} words offered=
  read -ra words <<<"$line"
  [[ $line != *[[:space:]] ]] || words+=("")
  local count=\${#words[@]}
  local current=\${words[count - 1]} previous=\${words[count - 2]}
  [[ $current != --*=* ]] || previous=\${current%%=*} current=\${current#*=}
  ((count > 2)) || words=()
  case "\${words[1]-}|$previous|$current| \${words[*]:2:count > 2 ? count - 3 : 0} " in
    "|"*) offered=${namesOf(commands)} ;;
${cases.map((each) => `    ${each} ;;`).join("\n")}
  esac
  COMPREPLY=($(compgen -W "$offered" -- "$current"))
}
complete -F _basalt basalt
`;
}

function zshScript(commands: readonly Command[]): string {
  const escaped = (text: string): string => text.replace(/[[\]:\\"$`]/g, "\\$&");
  const offer = (value: Option | Argument): string => {
    const values = valuesOf(value);
    if (typeof values === "string") return values === "FILE" ? "_files" : "_files -/";
    return values.length === 0 ? " " : `(${values.join(" ")})`;
  };
  const described = (all: readonly Command[]): string =>
    `1:command:((${all.map((each) => `${each.name()}\\:"${escaped(each.summary())}"`).join(" ")}))`;
  const cases = commands.map((command) => {
    const { options, commands: actions } = command;
    const flags = options.map((option) => {
      const meaning = `[${option.description.replace(/[[\]\\]/g, "\\$&")}]`;
      return option.required
        ? `${option.long}=${meaning}:value:${offer(option)}`
        : `${option.long}${meaning}`;
    });
    const [argument] = [command, ...actions].flatMap((each) => each.registeredArguments);
    const specs = [
      ...flags,
      ...(actions.length > 0 ? [described(actions)] : []),
      ...(argument === undefined ? [] : [`*:argument:${offer(argument)}`]),
    ];
    return `    ${command.name()}) ${["_arguments :", ...specs.map(quoted)].join(" \\\n      ")} ;;`;
  });
  return `#compdef basalt
_basalt() {
  if ((CURRENT == 2)); then
    _arguments ${quoted(described(commands))}
    return
  fi
  shift words
  ((CURRENT--))
  case $words[1] in
${cases.join("\n")}
  esac
}
if [[ $funcstack[1] == _basalt ]]; then _basalt "$@"; else compdef _basalt basalt; fi
`;
}
