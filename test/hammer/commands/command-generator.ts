// Writes random commands from their documentation. It decides which optional arguments to include, which alternative
// to take and how often to repeat an argument. `aim` names one option that the command must use.
import type { ByteString, SeededRandom } from "../../../src/base/primitives/index";
import { valueOf } from "./argument-values";
import type { ValueContext } from "./argument-values";
import type { Argument, DocumentedCommand } from "./documentation";
import { labelOf, leadsTo } from "./options";
import { VERY_LARGE_BYTES } from "./payloads";
import type { Payloads, Word } from "./payloads";
import type { ServerFacts } from "../server/server-facts";

export interface GeneratedCommand {
  readonly command: DocumentedCommand;
  readonly words: readonly Word[];
  /** Labels of the options in use. */
  readonly options: readonly string[];
  readonly keys: readonly ByteString[];
}

/** Keys that commands may use together. */
export interface KeySpace {
  /** Chooses a key for a command of this group. */
  readonly key: (group: string, random: SeededRandom) => ByteString;
  /** Keys whose values are never very large, for commands that would multiply the size. Undefined if these are such keys. */
  readonly light: KeySpace | undefined;
}

export interface Sender {
  readonly id: string;
  readonly address: string;
}

const SHARED_KEYS = 6;
const WRONG_TYPE_CHANCE = 0.03;
/** How often a command repeats its arguments dozens or hundreds of times. */
const LONG_CHANCE = 0.05;

export class CommandGenerator {
  constructor(
    private readonly facts: ServerFacts,
    private readonly payloads: Payloads,
  ) {}

  /** Few keys for all connections together, so that they get in each other's way. */
  readonly sharedKeys = {
    key: (group: string, random: SeededRandom) => this.sharedKey(group, random),
    light: {
      key: (group: string, random: SeededRandom) => `light:${this.sharedKey(group, random)}`,
      light: undefined,
    },
  };

  private sharedKey(group: string, random: SeededRandom): ByteString {
    const { dataGroups } = this.facts;
    const isOwner = dataGroups.includes(group) && !random.chance(WRONG_TYPE_CHANCE);
    return `${isOwner ? group : random.pick(dataGroups)}:${random.below(SHARED_KEYS)}`;
  }

  write(
    command: DocumentedCommand,
    random: SeededRandom,
    sender: Sender,
    keySpace: KeySpace = this.sharedKeys,
    aim?: Argument,
  ): GeneratedCommand {
    const isLong = random.chance(LONG_CHANCE);
    // MGET of 700 keys with 40 MB each would have a reply of 28 GB.
    const keys = isLong ? keySpace.light : undefined;
    const choices = { random, sender, keySpace: keys ?? keySpace, aim, isLong };
    const writing = new Writing(command, choices, this.facts, this.payloads);
    for (const argument of command.arguments) writing.add(argument);
    return writing;
  }
}

interface Choices {
  readonly random: SeededRandom;
  readonly sender: Sender;
  readonly keySpace: KeySpace;
  readonly aim: Argument | undefined;
  readonly isLong: boolean;
}

/** One command while it is being written. */
class Writing implements GeneratedCommand {
  readonly words: Word[];
  readonly options: string[] = [];
  readonly keys: ByteString[] = [];
  /** The word that says how many keys follow it. */
  private keyCountAt: number | undefined;
  private readonly context: ValueContext & { mayBeVeryLarge: boolean };

  constructor(
    readonly command: DocumentedCommand,
    private readonly choices: Choices,
    facts: ServerFacts,
    payloads: Payloads,
  ) {
    this.words = [...command.words];
    const { random, sender, keySpace } = choices;
    const mayBeVeryLarge = keySpace.light !== undefined;
    this.context = { random, payloads, facts, self: sender, command, words: this.words, mayBeVeryLarge };
  }

  add(argument: Argument): void {
    const { aim, isLong, random } = this.choices;
    const isAimedAt = leadsTo(argument, aim);
    // Beside an option that is aimed at, few others: many exclude each other.
    if (argument.isOptional && !isAimedAt && !random.chance(aim === undefined ? 0.4 : 0.15)) return;
    const times = argument.isMultiple ? repetitions(random, isLong) : 1;
    for (let time = 0; time < times; time++) {
      if (argument.token !== undefined && (time === 0 || argument.repeatsToken))
        this.words.push(argument.token);
      this.addBody(argument);
    }
    if (argument.isOptional) this.note(argument);
  }

  private addBody(argument: Argument): void {
    const { aim, keySpace, random } = this.choices;
    switch (argument.type) {
      case "pure-token":
        return;
      case "block":
        for (const part of argument.parts) this.add(part);
        return;
      case "oneof": {
        const part = argument.parts.find((one) => leadsTo(one, aim)) ?? random.pick(argument.parts);
        this.add(part);
        this.note(part);
        return;
      }
      case "key": {
        const key = keySpace.key(this.command.group, random);
        if (!this.keys.includes(key)) this.keys.push(key);
        this.words.push(key);
        if (this.keyCountAt !== undefined) {
          this.words[this.keyCountAt] = String(Number(this.words[this.keyCountAt]) + 1);
        }
        return;
      }
      default: {
        if (argument.name === "numkeys") this.keyCountAt = this.words.length;
        const value = valueOf(argument, this.context);
        this.words.push(value);
        // One of them is enough: an MSET of hundreds would fill the memory.
        if (value.length >= VERY_LARGE_BYTES) this.context.mayBeVeryLarge = false;
      }
    }
  }

  private note(argument: Argument): void {
    const label = labelOf(this.command, argument);
    if (!this.options.includes(label)) this.options.push(label);
  }
}

/** A long command may need more than one turn of the server. */
function repetitions(random: SeededRandom, isLong: boolean): number {
  if (isLong) return random.chance(0.9) ? random.between(20, 60) : random.between(300, 1000);
  return random.chance(0.6) ? 1 : random.between(2, 4);
}
