// Turns a command of the source into the commands that have the same effect in Basalt. A command that is not known here stays as
// it is. If Basalt lacks it, the applier names it.
import { BasaltError } from "../../../base/primitives/index";
import type { DatabaseMap } from "../database-map";
import { ownFormOf } from "../module-types";
import type { ChangedSeries } from "../series/changed-series";
import type { SourceCommand } from "./change-reader";
import { combiningCommands } from "./combination-translation";
import { wordAt } from "./command-options";
import type { Command } from "./command-options";
import { withFieldsDeferred, withKeyDeferred } from "./expiry-translation";
import { MARKER } from "./marker";
import { streamCommands } from "./stream-translation";

/** These do the same in whichever database they run. */
const OF_ALL_DATABASES = new Set(["FLUSHALL", "SWAPDB", "FUNCTION", "SCRIPT", "PUBLISH", "SPUBLISH"]);
/** In a cluster, these delete the keys of one master, while Basalt has those of all. */
const FLUSHING = new Set(["FLUSHALL", "FLUSHDB", "SFLUSH"]);
/** These show that keys move between masters. Their arrival and their deletion are in two streams, whose order is not known. */
const MOVING = new Set(["RESTORE-ASKING", "TRIMSLOTS", "CLUSTER"]);

const WITHOUT_PRODUCERS =
  "Warning: the source uses XADD with IDMP, or XCFGSET. New entries are copied, but not their producers' ids, nor changes of the limits for these ids.";
const OTHER_JSON_EFFECTS =
  "Warning: the source changes JSON documents with JSON.CLEAR or with filters, whose effects differ between servers. Compare the keys with --check before you switch.";
export const SLOTS_HAVE_MOVED = "Slots have moved between the masters.";

/** The changes cannot bring Basalt up to date. The message is a sentence that says why. */
export class CopyOutdated extends Error {}

export interface Translation {
  /** Of Basalt. */
  readonly database: number;
  readonly commands: readonly Command[];
}

export interface TranslatorOptions {
  readonly databases: DatabaseMap;
  /** The source has several masters. */
  readonly isSharded: boolean;
  readonly warn: (sentence: string) => void;
  /** Only with a live source, from which the series can be read. */
  readonly series?: ChangedSeries;
}

export class Translator {
  /** Whether a field of a hash may have got a deferred time. */
  defersFields = false;
  private readonly warnings = new Set<string>();

  constructor(private readonly options: TranslatorOptions) {}

  /** Throws `CopyOutdated`, or a BasaltError if the command cannot be applied. */
  translate(command: SourceCommand, nowMs: number): Translation {
    const { name, words, database } = command;
    const { databases, isSharded, series } = this.options;
    if (isSharded && MOVING.has(name)) throw new CopyOutdated(SLOTS_HAVE_MOVED);
    if (isSharded && FLUSHING.has(name)) throw new CopyOutdated(`A master has run ${name}.`);
    const ofSeries = series?.note(command);
    if (ofSeries !== undefined) {
      const commands = ofSeries.flatMap((each) => this.commandsFor("RESTORE", each, nowMs));
      return { database: databases.targetOf(database), commands };
    }
    // The dump's values of such a type were refused. A later addition would make a new value, which lacks the earlier items.
    const refused = ownFormOf(name);
    if (refused !== undefined)
      throw new BasaltError("UNSUPPORTED", `Basalt cannot continue ${refused} of another server`);
    if (name === "JSON.CLEAR" || (name.startsWith("JSON.") && words[2]?.includes("[?") === true))
      this.warnOnce(OTHER_JSON_EFFECTS);
    return {
      database: OF_ALL_DATABASES.has(name) ? 0 : databases.targetOf(database),
      commands: this.commandsFor(name, words, nowMs),
    };
  }

  isHarmless({ name }: SourceCommand, error: string): boolean {
    // A series that exists needs no placeholder.
    if (name.startsWith("TS.")) return error.startsWith("BUSYKEY");
    // Each master of a cluster has its own libraries, so Basalt gets the same deletion several times.
    return this.options.isSharded && name === "FUNCTION" && error.includes("Library not found");
  }

  private commandsFor(name: string, words: Command, nowMs: number): readonly Command[] {
    const [, key = ""] = words;
    switch (name) {
      case "RESTORE-ASKING":
        return this.commandsFor("RESTORE", ["RESTORE", ...words.slice(1)], nowMs);
      // A server passes these on only if their condition has held.
      case "DELEX":
      case "DELIFEQ":
        return [["DEL", key]];
      case "SWAPDB":
        // The marker must not wander into another database.
        return [["DEL", MARKER], this.mapped(words, (at) => at > 0)];
      case "MOVE":
        // The key has left its database, even if Basalt lacks the other one.
        return [this.mapped(words, (at) => at === 2), ["DEL", key]];
      case "COPY":
        return [this.mapped(words, (at) => at > 3 && wordAt(words, at - 1) === "DB")];
      case "FUNCTION":
        return [replacingLibraries(words)];
      default: {
        const ofFields = withFieldsDeferred(name, words, nowMs);
        if (ofFields !== undefined) this.defersFields = true;
        const timed = withKeyDeferred(name, ofFields ?? words, nowMs) ?? ofFields;
        if (timed !== undefined) return [timed];
        return streamCommands(name, words, this.warnOfProducers) ?? combiningCommands(name, words) ?? [words];
      }
    }
  }

  private mapped(words: Command, isDatabase: (at: number) => boolean): Command {
    return words.map((word, at) =>
      isDatabase(at) ? String(this.options.databases.targetOf(Number(word))) : word,
    );
  }

  private readonly warnOfProducers = (): void => this.warnOnce(WITHOUT_PRODUCERS);

  private warnOnce(sentence: string): void {
    if (!this.warnings.has(sentence)) this.options.warn(sentence);
    this.warnings.add(sentence);
  }
}

/** Another master of the cluster may have brought the same library. */
function replacingLibraries(words: Command): Command {
  const subcommand = wordAt(words, 1);
  if (subcommand === "LOAD") return ["FUNCTION", "LOAD", "REPLACE", words.at(-1) ?? ""];
  if (subcommand === "RESTORE" && wordAt(words, 3) !== "FLUSH") return [...words.slice(0, 3), "REPLACE"];
  return words;
}
