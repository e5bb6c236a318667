// Deletes the documents of an index, for FT.DROPINDEX DD and FT.DROP. A key is deleted only if the index has it, or if its build would add it.
//
// Alone, the command deletes in small transactions, between which other clients write, and then drops the index. If it fails on the
// way, the index is still there, and the command can be repeated. Within MULTI, it is one long write that reads all keys.

import { User } from "../../../../database/access/index";
import { BasaltError, slotOfString } from "../../../../base/primitives/index";
import type { ByteString } from "../../../../base/primitives/index";
import { answerOf, answersOf, loaded } from "../../../../database/kv/index";
import type { Page, Site, Steps } from "../../../../database/kv/index";
import type { Arguments, Reply } from "../../../../formats/resp/index";
import {
  Words,
  ask,
  coversKey,
  coversPrefixes,
  limitOf,
  parseDefinition,
  refusal,
  resultsOf,
} from "../../../../database/search/index";
import type { Definition, ListedIndex, ShardInfo } from "../../../../database/search/index";
import { Space, databaseRange, userKeyOfHeader } from "../../../../storage/engine/index";
import { earlierCommandsEnded } from "../../path/routing/earlier-commands";
import type { RequestOutcome } from "../../requests/request-outcome";
import { NotificationClass, notify } from "../key-events";
import { HEADER_PAGE } from "../keyspace/header-page";
import { Documents } from "./documents";
import { keysAllowed } from "./key-rights";
import { wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

/** A transaction has this share of a page, within these bounds. So it has fewer documents if they are large. */
const TRANSACTION = { share: 1 / 8, leastKeys: 32, mostKeys: 250 };
/** A search makes the index commit, so large pages are cheaper. But an index that falls a second behind slows all writers. */
const PAGE = { leastKeys: 250, mostKeys: 16_000, ms: 600 };
/** Beyond the documents that it has counted, the command deletes this many pages of those that other clients add meanwhile. */
const FURTHER_PAGES = 10;
/** An aggregation lists the ids of all documents for each page, which takes time and memory. */
const MAX_AGGREGATED = 1_000_000;
const SCANNED_AT_ONCE = 1000;

/** Throws a refusal. */
export function deletesDocuments(args: Arguments): boolean {
  const words = new Words(wordsFrom(args, 2));
  const deletes = args.string(0).toUpperCase() === "FT.DROP" ? !words.take("KEEPDOCS") : words.take("DD");
  // redis-py has sent an empty word in place of either.
  words.options({ "": () => undefined });
  return deletes;
}

function checkRights({ args, connection }: SearchContext, definition: Definition): void {
  const allowed = keysAllowed(connection.user, args.string(0).toLowerCase(), "mayWrite");
  if (allowed !== undefined && !coversPrefixes(allowed, definition.prefixes))
    throw new BasaltError(
      "SEARCH_FORBIDDEN",
      "DD needs the right to write all keys with the prefixes of the index",
    );
}

/** Then the definition does not tell which keys the index has. An altered index is built from all keys. */
function skipsScan({ earlier = [] }: ListedIndex, { options }: Definition): boolean {
  return earlier.length === 0 && options.includes("SKIPINITIALSCAN");
}

export function* deleteAtOnce(context: SearchContext, index: ListedIndex): Steps {
  const { session } = context;
  const definition = parseDefinition(index.words);
  checkRights(context, definition);
  if (skipsScan(index, definition))
    throw refusal("The documents of an index with SKIPINITIALSCAN cannot be deleted within MULTI");
  const documents = new Documents(session, definition);
  const { lower, upper } = databaseRange(Space.header, session.database(0));
  yield "long";
  for (let next: ByteString | undefined = lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => session.scan(from, upper, HEADER_PAGE));
    const keys = page.keys.map(userKeyOfHeader).filter((key) => coversKey(definition, key));
    yield* documents.each(keys, function* (key, value) {
      if (value === undefined || !(yield* documents.isIndexable(value))) return;
      session.removeHeader(value.database, key, value.header);
      notify(context, NotificationClass.generic, "del", key, 0);
    });
    next = page.next;
    yield "pause";
  }
}

/** Whether `deleteInBatches` runs the command. Otherwise it is evaluated, which also reports its mistakes. */
export function isDeletedInBatches({ args, connection }: SearchContext): boolean {
  const options = wordsFrom(args, 2).join("").toUpperCase();
  const deletes = options === (args.string(0).toUpperCase() === "FT.DROP" ? "" : "DD");
  return deletes && connection.homeNode === undefined;
}

export function* deleteInBatches(context: SearchContext): Steps {
  const { args, connection, reply, server } = context;
  yield* earlierCommandsEnded(connection);
  const asking = { search: server.search.loaded, name: args.string(1), client: connection };
  const answers = yield* ask(
    asking,
    { kind: "info", timeoutMs: limitOf(server.settings.searchTimeoutMs) },
    [],
  );
  const index = answers[0]!.head.listed!;
  const { name, words } = index;
  const [definition, shards] = [parseDefinition(words), resultsOf<ShardInfo>(answers)];
  checkRights(context, definition);
  const deletion = new Deletion(context, name);
  const count = shards.reduce((sum, { documents }) => sum + documents, 0);
  if (skipsScan(index, definition)) {
    if (!(yield* deletion.throughIndex(count)))
      throw refusal("The index was not dropped, because clients add documents faster than they are deleted");
  } else if (shards.some(({ builtShare }) => builtShare < 1) || !(yield* deletion.throughIndex(count)))
    yield* deletion.byScan(definition);
  yield* deletion.run(["FT.DROPINDEX", name]);
  reply.ok();
}

class Deletion {
  private readonly user: User;
  private pageKeys = PAGE.leastKeys;

  constructor(
    private readonly context: SearchContext,
    private readonly name: ByteString,
  ) {
    // The user has the right to this command and its keys, but perhaps not to the commands of which it consists.
    const { user } = context.connection;
    this.user = Object.assign(new User(user.name, user.rules), { allowsAll: true });
  }

  /** Each search waits for the index, so that never falls far behind. Returns false if no page had all remaining documents. */
  *throughIndex(count: number): Steps<boolean> {
    const { clock } = this.context.server;
    let [left, further, hasSeenAll] = [count, FURTHER_PAGES, false];
    while (further > 0) {
      const startedMs = clock.monotonicMs();
      const keys = yield* this.nextPage(left);
      if (keys.length === 0) return true;
      yield* this.delete(keys);
      hasSeenAll ||= keys.length < this.pageKeys;
      left -= keys.length;
      if (left < 0) further--;
      const ms = clock.monotonicMs() - startedMs;
      const factor = ms < PAGE.ms / 2 ? 2 : PAGE.ms / ms;
      this.pageKeys = Math.floor(Math.max(PAGE.leastKeys, Math.min(factor * this.pageKeys, PAGE.mostKeys)));
    }
    return hasSeenAll;
  }

  *byScan(definition: Definition): Steps {
    const type = definition.on === "JSON" ? "ReJSON-RL" : "hash";
    let cursor = "0";
    do {
      const [next, found] = (yield* this.run([
        "SCAN",
        cursor,
        "COUNT",
        String(SCANNED_AT_ONCE),
        "TYPE",
        type,
      ])) as [ByteString, ByteString[]];
      yield* this.delete(found.filter((key) => coversKey(definition, key)));
      cursor = next;
    } while (cursor !== "0");
  }

  /** An aggregation lists documents in the order in which the index stores them, so that it removes them much faster. */
  private *nextPage(documents: number): Steps<readonly ByteString[]> {
    const page = ["LIMIT", "0", String(this.pageKeys), "TIMEOUT", "0"];
    if (documents > MAX_AGGREGATED)
      return ((yield* this.run(["FT.SEARCH", this.name, "*", "NOCONTENT", ...page])) as ByteString[]).slice(
        1,
      );
    const rows = yield* this.run(["FT.AGGREGATE", this.name, "*", "LOAD", "1", "@__key", ...page]);
    return (rows as ByteString[][]).slice(1).map((row) => row[1]!);
  }

  /** Returns its reply. */
  *run(command: readonly ByteString[]): Steps<Reply> {
    return repliesOf(yield* answerOf(this.request([command])))[0]!;
  }

  /** Several commands are a transaction. */
  private request(
    commands: readonly (readonly ByteString[])[],
  ): (done: (outcome: RequestOutcome) => void) => void {
    const { connection, server } = this.context;
    const address = connection.peer.remoteAddress.replace(/:\d+$/, "").replace(/[[\]]/g, "");
    return (done) => server.runRequest(commands, this.user, address, done);
  }

  /** FT.DEL tests each key again, because another client may have replaced it. Each shard has one transaction at a time. */
  private *delete(keys: readonly ByteString[]): Steps {
    const { placement } = this.context.server;
    const { share, leastKeys, mostKeys } = TRANSACTION;
    const size = Math.min(Math.max(leastKeys, Math.floor(share * this.pageKeys)), mostKeys);
    const bySite = new Map<Site, ByteString[][]>();
    for (const key of keys) {
      const site = placement.siteOf(slotOfString(key));
      if (!bySite.has(site)) bySite.set(site, []);
      bySite.get(site)!.push(["FT.DEL", this.name, key]);
    }
    for (let lists = [...bySite.values()]; lists.length > 0; lists = lists.filter(({ length }) => length > 0))
      (yield* answersOf(lists.map((list) => this.request(list.splice(0, size))))).forEach(repliesOf);
  }
}

function repliesOf(outcome: RequestOutcome): readonly Reply[] {
  if (outcome.kind === "done") return outcome.replies;
  throw new BasaltError(
    "SEARCH_FAILED",
    `The index was not dropped for certain, and some of its documents may be deleted. Repeat the command: ${outcome.error}`,
  );
}
