// Deletes the documents of an index, for FT.DROPINDEX DD and FT.DROP. A key is deleted if it fits the definition.
//
// Alone, the command deletes in small transactions, between which other clients write, and then drops the index. If it fails on the
// way, the index is still there, and the command can be repeated. Within MULTI, it is one long write that reads all keys.

import { User } from "../../../../access/index";
import { BasaltError, Level, slotOfString } from "../../../../base/index";
import type { ByteString } from "../../../../base/index";
import { answerOf, loaded } from "../../../../kv/index";
import type { Page, Site, Steps } from "../../../../kv/index";
import type { Arguments, Reply } from "../../../../resp/index";
import {
  Words,
  ask,
  coversKey,
  coversPrefixes,
  limitOf,
  membership,
  parseDefinition,
  resultsOf,
} from "../../../../search/index";
import type { Definition, ShardInfo } from "../../../../search/index";
import { Space, databaseRange, userKeyOfHeader } from "../../../../storage/index";
import { earlierCommandsEnded } from "../../connection/earlier-commands";
import type { RequestOutcome } from "../../requests/request-outcome";
import { NotificationClass, notify } from "../key-events";
import { HEADER_PAGE } from "../keyspace/header-page";
import { Documents } from "./documents";
import { keysAllowed } from "./key-rights";
import { wordsFrom } from "./search-context";
import type { SearchContext } from "./search-context";

const KEYS_AT_ONCE = 250;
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

export function* deleteAtOnce(context: SearchContext, definition: Definition): Steps {
  const { session } = context;
  checkRights(context, definition);
  const [documents, isMember] = [new Documents(session, definition), membership(definition)];
  const { lower, upper } = databaseRange(Space.header, session.database(0));
  yield "long";
  for (let next: ByteString | undefined = lower; next !== undefined;) {
    const from: ByteString = next;
    const page: Page = yield* loaded(() => session.scan(from, upper, HEADER_PAGE));
    const keys = page.keys.map(userKeyOfHeader).filter((key) => coversKey(definition, key));
    yield* documents.each(keys, function* (key, value) {
      if (
        value === undefined ||
        (definition.filter !== undefined && !isMember(yield* documents.forIndex(key, value)))
      )
        return;
      session.removeHeader(value.database, key, value.header);
      notify(context, NotificationClass.generic, "del", key, 0);
    });
    next = page.next;
    yield "pause";
  }
}

/** Whether `deleteInBatches` runs the command. Otherwise it is evaluated, which also reports its mistakes. */
export function isDeletedInBatches({ args, connection, server }: SearchContext): boolean {
  const options = wordsFrom(args, 2).join("").toUpperCase();
  const deletes = options === (args.string(0).toUpperCase() === "FT.DROP" ? "" : "DD");
  return deletes && !connection.isStandIn && server.level.understands(Level.search);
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
  const { name, words } = answers[0]!.head.listed!;
  const [definition, shards] = [parseDefinition(words), resultsOf<ShardInfo>(answers)];
  checkRights(context, definition);
  const deletion = new Deletion(context, name);
  const hasAll =
    !definition.options.includes("SKIPINITIALSCAN") &&
    shards.every(({ builtShare, failuresTotal }) => builtShare === 1 && failuresTotal === 0);
  const count = shards.reduce((sum, { documents }) => sum + documents, 0);
  if (!hasAll || !(yield* deletion.throughIndex(count))) yield* deletion.byScan(definition);
  yield* deletion.run(["FT.DROPINDEX", name]);
  reply.ok();
}

class Deletion {
  private readonly user: User;

  constructor(
    private readonly context: SearchContext,
    private readonly name: ByteString,
  ) {
    // The user has the right to this command and its keys, but perhaps not to the commands of which it consists.
    const { user } = context.connection;
    this.user = Object.assign(new User(user.name, user.rules), { allowsAll: true });
  }

  /** Each search waits for the index, so that never falls behind. Returns false if other clients keep adding documents. */
  *throughIndex(count: number): Steps<boolean> {
    for (let rounds = count / KEYS_AT_ONCE + 10; rounds > 0; rounds--) {
      const reply = yield* this.run([
        "FT.SEARCH",
        this.name,
        "*",
        "NOCONTENT",
        "LIMIT",
        "0",
        String(KEYS_AT_ONCE),
        "TIMEOUT",
        "0",
      ]);
      const keys = (reply as ByteString[]).slice(1);
      if (keys.length === 0) return true;
      yield* this.delete(keys);
    }
    return false;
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
      const keys = found.filter((key) => coversKey(definition, key));
      for (let at = 0; at < keys.length; at += KEYS_AT_ONCE)
        yield* this.delete(keys.slice(at, at + KEYS_AT_ONCE));
      cursor = next;
    } while (cursor !== "0");
  }

  /** Several commands are a transaction. Returns the first reply. */
  *run(...commands: (readonly ByteString[])[]): Steps<Reply> {
    const { connection, server } = this.context;
    const outcome = yield* answerOf<RequestOutcome>((done) =>
      server.runRequest(
        commands,
        this.user,
        connection.socket.remoteAddress.replace(/:\d+$/, "").replace(/[[\]]/g, ""),
        done,
      ),
    );
    if (outcome.kind === "done") return outcome.replies[0]!;
    throw new BasaltError(
      "SEARCH_FAILED",
      `The index was not dropped for certain, and some of its documents may be deleted. Repeat the command: ${outcome.error}`,
    );
  }

  /** FT.DEL tests each key again, because another client may have replaced it. */
  private *delete(keys: readonly ByteString[]): Steps {
    const { placement } = this.context.server;
    const bySite = new Map<Site, ByteString[][]>();
    for (const key of keys) {
      const site = placement.siteOf(slotOfString(key));
      bySite.set(site, [...(bySite.get(site) ?? []), ["FT.DEL", this.name, key]]);
    }
    for (const commands of bySite.values()) yield* this.run(...commands);
  }
}
