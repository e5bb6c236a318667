// Brings back what a flush of database 0 drops beside its keys: search indexes, their aliases and synonyms, and dictionaries.
//
// Only missing things are added, each by one command. So nothing of the live cluster is replaced, and a second run completes an interrupted one.
import type { ByteString } from "../../../base/primitives/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import { parseDefinition } from "../../../database/search/index";
import type { ListedIndex } from "../../../database/search/index";
import type { ProgressLine } from "../../terminal/index";
import { shownName } from "../../terminal/index";
import type { RedisAddress, Words } from "../../key-transfer/index";
import { RedisConnection, fieldOf } from "../../key-transfer/index";
import type { PastData } from "./past-data";

const WORDS_A_COMMAND = 10_000;

interface SearchRequest {
  readonly pattern: ByteString;
  readonly isDryRun: boolean;
}

/** Returns false if the live cluster has refused something. */
export async function restoreSearch(
  request: SearchRequest,
  past: PastData,
  address: RedisAddress,
  progress: ProgressLine,
): Promise<boolean> {
  return (await RedisConnection.open(address)).use(async (live) => {
    const restore = new SearchRestore(request, live, progress);
    for (const index of past.indexes) await restore.index(index);
    for (const [name, words] of past.dictionaries) await restore.dictionary(name, words);
    return restore.isComplete;
  });
}

class SearchRestore {
  isComplete = true;

  constructor(
    private readonly request: SearchRequest,
    private readonly live: RedisConnection,
    private readonly progress: ProgressLine,
  ) {}

  async index({ name, words, aliases, synonyms }: ListedIndex): Promise<void> {
    const subject = `the search index ${shownName(name)}`;
    const owner = await this.indexBehind(name);
    if (!mayCover(words, this.request.pattern)) {
      if (owner === undefined) this.leaveOut(subject, "it covers other keys. --keys '*' brings it back");
      return;
    }
    if (owner !== undefined)
      this.leaveOut(subject, `the live ${owner === name ? "index" : "alias"} of that name stays`);
    if (owner === undefined ? !(await this.add(subject, [["FT.CREATE", name, ...words]])) : owner !== name)
      return;
    for (const alias of aliases) {
      const [part, target] = [`the alias ${shownName(alias)} of ${subject}`, await this.indexBehind(alias)];
      if (target === undefined) await this.add(part, [["FT.ALIASADD", alias, name]]);
      else if (target !== name) this.leaveOut(part, `that name stands for ${shownName(target)}`);
    }
    // The reply has each word, and then the list of its groups.
    const groups = listIn(await this.live.call("FT.SYNDUMP", name))
      .filter((each) => Array.isArray(each))
      .flat();
    const missing = synonyms.filter(([group]) => !groups.includes(group));
    if (missing.length > 0)
      await this.add(
        `the synonyms of ${subject}`,
        missing.map(([group, terms]) => ["FT.SYNUPDATE", name, group, "SKIPINITIALSCAN", ...terms]),
      );
  }

  async dictionary(name: ByteString, words: readonly ByteString[]): Promise<void> {
    const subject = `the dictionary ${shownName(name)}`;
    const present = new Set(listIn(await this.live.call("FT.DICTDUMP", name)));
    const missing = words.filter((word) => !present.has(word));
    if (missing.length === 0) return;
    if (this.request.pattern !== "*") return this.leaveOut(subject, "--keys '*' brings it back");
    const commands: Words[] = [];
    while (missing.length > 0) commands.push(["FT.DICTADD", name, ...missing.splice(0, WORDS_A_COMMAND)]);
    await this.add(subject, commands);
  }

  /** The live index that has this name or alias. If that cannot be found out, adding the name fails and says why. */
  private async indexBehind(name: ByteString): Promise<ByteString | undefined> {
    return fieldOf(await this.live.call("FT.INFO", name), "index_name") as string | undefined;
  }

  private async add(subject: string, commands: readonly Words[]): Promise<boolean> {
    const { isDryRun } = this.request;
    const error = isDryRun
      ? undefined
      : (await this.live.pipeline(commands)).find((reply) => reply instanceof ReplyError);
    if (error === undefined) this.progress.say(`${isDryRun ? "Would add" : "Added"} ${subject}.`);
    else this.progress.say(`Not stored: ${subject}: ${error.message}`);
    this.isComplete &&= error === undefined;
    return error === undefined;
  }

  private leaveOut(subject: string, reason: string): void {
    this.progress.say(`Left out: ${subject}: ${reason}.`);
  }
}

/** False if no key of the pattern can belong to the index. */
function mayCover(words: readonly ByteString[], pattern: ByteString): boolean {
  const literal = /^[^*?[\\]*/.exec(pattern)![0];
  const { prefixes } = parseDefinition(words);
  return (
    prefixes.length === 0 ||
    prefixes.some((prefix) => literal.startsWith(prefix) || prefix.startsWith(literal))
  );
}

function listIn(reply: Reply): readonly Reply[] {
  return Array.isArray(reply) ? reply : [];
}
