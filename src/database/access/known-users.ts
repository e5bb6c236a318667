// The rows of the users, as far as this node knows them: a complete state, and the changes that are ahead of it. A change counts even if
// an earlier one is missing, because its client has been told so:
//
//   state of version 4, message with change 6   ──▶ the users are 4 + 6
//   this node applies change 5                  ──▶ the state has version 6, and nothing is ahead
import type { ByteString } from "../../base/primitives/index";
import type { UserChanges } from "./user-rows";

type Rows = Map<ByteString, ByteString | undefined>;

function applied(rows: Rows, changes: UserChanges): Rows {
  if (changes.previous === "") rows.clear();
  for (const [name, row] of changes.rows) {
    if (row === undefined) rows.delete(name);
    else rows.set(name, row);
  }
  return rows;
}

export class KnownUsers {
  /** Of the complete state. All changes up to this one are committed. */
  version: ByteString = "";
  private rows: Rows = new Map();
  /** In the order of their versions. */
  private ahead: UserChanges[] = [];
  private readonly uncommitted = new Set<UserChanges>();

  /** The state with all changes. */
  get latest(): Pick<UserChanges, "version" | "rows"> {
    const rows = this.ahead.reduce(applied, new Map(this.rows));
    return { version: this.ahead.at(-1)?.version ?? this.version, rows };
  }

  /** The complete state. */
  get committed(): Pick<UserChanges, "version" | "rows"> {
    return { version: this.version, rows: this.rows };
  }

  /** Takes a committed state. */
  replace(version: ByteString, rows: UserChanges["rows"]): void {
    this.version = version;
    this.rows = new Map(rows);
    this.advance();
  }

  /** Adds a change that may still be lost. Returns whether it is the newest one. */
  add(changes: UserChanges): boolean {
    const at = this.ahead.findLastIndex(({ version }) => version <= changes.version) + 1;
    this.ahead.splice(at, 0, changes);
    this.uncommitted.add(changes);
    return at === this.ahead.length - 1;
  }

  commit(changes: UserChanges): void {
    this.uncommitted.delete(changes);
    this.advance();
  }

  lose(changes: UserChanges): void {
    this.uncommitted.delete(changes);
    this.ahead = this.ahead.filter((each) => each !== changes);
  }

  private advance(): void {
    this.ahead = this.ahead.filter((changes) => {
      if (changes.previous === this.version && !this.uncommitted.has(changes)) {
        applied(this.rows, changes);
        this.version = changes.version;
      }
      return changes.version > this.version;
    });
  }
}
