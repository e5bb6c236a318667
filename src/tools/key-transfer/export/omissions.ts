// The data of Basalt that an export does not copy, whatever the target can hold.
import type { ByteString } from "../../../base/primitives/index";
import type { LeftOut } from "../../../base/config/index";
import { ReplyError } from "../../../formats/resp/index";
import type { Reply } from "../../../formats/resp/index";
import type { ProgressLine } from "../../terminal/index";
import { shownName } from "../../terminal/index";
import { NOT_READY } from "../redis-connection";
import type { RedisConnection, Words } from "../redis-connection";
import { STREAM_PREFIX, isFeedOfExport } from "./export-feed";

interface Question {
  readonly kind: LeftOut;
  readonly subject: string;
  readonly words: Words;
  readonly areAny: (reply: Reply) => boolean;
}

const isYes = (reply: Reply): boolean => reply === 1;
const hasMoreThan = (items: number) => (reply: Reply) => Array.isArray(reply) && reply.length > items;

/** Redis's format has no place for these. */
export const FOREIGN_DATA: readonly Question[] = [
  {
    kind: "ordered-keys",
    subject: "the ordered keys of the gRPC port",
    words: ["REPLCONF", "ordered-keys", 1],
    areAny: isYes,
  },
  { kind: "tables", subject: "the DynamoDB tables", words: ["REPLCONF", "tables", 1], areAny: isYes },
  { kind: "indexes", subject: "the search indexes", words: ["FT._LIST"], areAny: hasMoreThan(0) },
];
/** Every server has the user `default`. */
const USERS: Question = {
  kind: "users",
  subject: "the users",
  words: ["ACL", "USERS"],
  areAny: hasMoreThan(1),
};

export interface Omission extends Pick<Question, "kind" | "subject"> {
  /** Set if the server has not said whether there are any. */
  readonly error?: ReplyError;
}

/** Empty, or a sentence with a space before it. */
export function doubtOf({ error }: Omission): string {
  return error === undefined ? "" : " The server has not said whether there are any.";
}

/** The kinds of data that Basalt has, or may have. */
export async function omissionsOf(
  connection: RedisConnection,
  questions: readonly Question[],
): Promise<Omission[]> {
  const omissions: Omission[] = [];
  for (const { kind, subject, words, areAny } of questions) {
    const reply = await connection.call(...words);
    if (reply instanceof ReplyError) omissions.push({ kind, subject, error: reply });
    else if (areAny(reply)) omissions.push({ kind, subject });
  }
  return omissions;
}

/** Names what a live export leaves out. Success needs the user's consent to each kind. */
export class Omissions {
  private readonly said = new Set<string>();
  private found: readonly Omission[] = [];
  private hasFeeds = false;

  constructor(
    private readonly accepted: readonly LeftOut[],
    private readonly progress: ProgressLine,
  ) {}

  async look(connection: RedisConnection): Promise<void> {
    this.found = await omissionsOf(connection, [...FOREIGN_DATA, USERS]);
    for (const omission of this.found) {
      const { subject, error } = omission;
      if (error !== undefined && NOT_READY.has(error.code))
        throw connection.refusalOf([`to tell of ${subject}`], error);
      this.sayOnce(`Left out: ${subject}.${doubtOf(omission)}`);
    }
  }

  /** Whether a key is the stream of a feed. Its changes cause no entries, so it cannot be followed. */
  isLeftOut(database: number, key: ByteString, ownFeed: string | undefined): boolean {
    if (database !== 0 || !key.startsWith(STREAM_PREFIX)) return false;
    const feed = key.slice(STREAM_PREFIX.length);
    if (!isFeedOfExport(feed)) {
      this.hasFeeds = true;
      this.sayOnce(`Left out: ${shownName(key)}, the stream of a feed.`);
    } else if (ownFeed !== undefined && feed !== ownFeed)
      this.sayOnce(
        `Warning: another export has a feed. If that export has ended, run \`basalt feed delete ${feed}\`.`,
      );
    return true;
  }

  /** Returns whether the user has accepted all omissions, and says so if not. */
  finish(): boolean {
    const kinds = [...this.found.map(({ kind }) => kind), ...(this.hasFeeds ? (["feeds"] as const) : [])];
    if (kinds.every((kind) => this.accepted.includes(kind))) return true;
    this.progress.say(
      `Some data of Basalt are left out. If that is right, give --leave-out ${kinds.join(",")}.`,
    );
    return false;
  }

  private sayOnce(sentence: string): void {
    if (!this.said.has(sentence)) this.progress.say(sentence);
    this.said.add(sentence);
  }
}
