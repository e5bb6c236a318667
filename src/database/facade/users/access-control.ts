// Access control of a server: who its users are, what clients were denied, and how changes spread.
//
//   ACL SETUSER ──▶ leader ──rows──▶ group 1 ──applied──▶ all nodes, which look a few times a second
//                      └──message when committed──▶ all nodes, which apply the change immediately
//
// On the leader, a change counts as soon as it is evaluated, so the next command of a pipeline sees it. If it is lost, it
// is taken back.
//
// After a crash, a member of a cluster opens its ports before it has replayed its log. So that it is not open to everybody meanwhile, it
// syncs the default user's row to its metadata.
import { BasaltError, assert, errorText } from "../../../base/primitives/index";
import type { ByteString, Clock } from "../../../base/primitives/index";
import { isReleased } from "../../kv/index";
import type { AwaitedBatch } from "../../kv/index";
import { notInMemory, packStrings, unpackStrings } from "../../../storage/engine/index";
import type { Storage } from "../../../storage/engine/index";
import type { Broadcasts } from "../bus/broadcasts";
import type { LiveSettings } from "../settings/live-settings";
import { AccessLog } from "./access-log";
import type {
  AuditEvent,
  AuditLog,
  TableCommand,
  UserChanges,
  UserFile,
  UserSource,
  UsersListener,
} from "../../access/index";
import {
  DEFAULT_USER,
  KnownUsers,
  LoginThrottle,
  textOfUtf8,
  USERS_VERSION,
  User,
  UserRules,
  Users,
  readAllUsers,
  readUsers,
} from "../../access/index";
import type { MissedChanges } from "./missed-changes";

export interface AccessOptions {
  readonly commands: readonly TableCommand[];
  readonly settings: LiveSettings;
  readonly storage: Storage;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly broadcasts: Broadcasts;
  readonly listener: UsersListener;
  readonly missedChanges: Pick<MissedChanges, "taking">;
  /** Absent if there is no `aclfile`. */
  readonly file: UserFile | undefined;
  /** Users that have no file of their own. */
  readonly configured: UserSource | undefined;
}

/** Users are rows of the first group. */
const GROUP = 1;
/** Packed strings: the version of all users, and the default user's row. */
const DEFAULT_USER_COPY = "default user";

export class AccessControl {
  readonly users: Users;
  readonly log: AccessLog;
  readonly throttle: LoginThrottle;
  /** The node sets this when it has an audit log. */
  audit: Pick<AuditLog, "enter" | "whenDurable"> | undefined;
  readonly file: UserFile | undefined;
  /** The configured users include a default user with `nopass`. */
  readonly configuresNoPassword: boolean;
  /** The rows of the configured users. They count until users are stored. */
  private readonly unstored: ReadonlyMap<ByteString, ByteString>;
  private readonly unrestricted: User;
  private readonly known = new KnownUsers();
  private copy: { readonly version: ByteString; readonly row: ByteString };

  /** Throws BasaltError BAD_OPTION if the file has errors. */
  constructor(private readonly options: AccessOptions) {
    const { commands, settings, listener, file, configured } = options;
    this.users = new Users(commands, settings, listener);
    this.log = new AccessLog(settings);
    this.throttle = new LoginThrottle(options.clock, (name) => this.users.get(name) !== undefined);
    this.file = file;
    const [version = "", row = ""] = unpackStrings(options.storage.readMetadata(DEFAULT_USER_COPY) ?? "");
    this.copy = { version, row };
    // The copy follows no known version, so it counts until the stored users have caught up.
    if (version !== "") this.known.add({ previous: version, version, rows: new Map([[DEFAULT_USER, row]]) });
    this.unrestricted = new User(DEFAULT_USER, this.users.rulesOf(DEFAULT_USER, undefined));
    const source = file ?? configured;
    const found = source === undefined ? new Map<ByteString, UserRules>() : this.usersOf(source);
    this.configuresNoPassword = found.get(DEFAULT_USER)?.needsNoPassword === true;
    this.unstored = new Map(
      [...found].map(([name, rules]) => [name, this.users.rowOfConfigured(name, rules)]),
    );
    this.readAgain();
  }

  private usersOf(source: UserSource): ReadonlyMap<ByteString, UserRules> {
    let found: ReturnType<typeof readUsers>;
    try {
      found = readUsers(source, this.users.defaults);
    } catch (error) {
      found = `${source.path} cannot be read (${errorText(error)}).`;
    }
    if (typeof found === "string") {
      throw new BasaltError("BAD_OPTION", `The configured users of Redis clients have errors. ${found}`);
    }
    return found;
  }

  /** The database has users, so those of the file do not count. */
  get hasStoredUsers(): boolean {
    return this.users.version !== "";
  }

  /** The user of a client on another node. Without a name, that node says that the user may do everything. */
  userOfOtherNode(name: ByteString | undefined): User {
    if (name === undefined) return this.unrestricted;
    // A user that was deleted a moment ago may do nothing.
    return this.users.get(name) ?? new User(name, new UserRules(this.users.defaults));
  }

  /** A name that no user has may be a misplaced password, so it is left out. */
  auditFailedLogin(name: ByteString, via: AuditEvent["via"], ip: string): void {
    const user = this.users.get(name) === undefined ? "" : textOfUtf8(name);
    const error = "The user or the password is wrong, or the user is disabled.";
    this.audit?.enter({ user, via, ip, action: "auth.login", error, isStranger: true });
  }

  /** Users were changed on this node, in a batch that will be committed. */
  changed(changes: UserChanges, awaited: AwaitedBatch | undefined): void {
    this.take(changes);
    this.options.broadcasts.send({ kind: "users", changes }, awaited);
    if (awaited === undefined || isReleased(awaited)) return this.committed(changes);
    awaited.source.waitFor(awaited.sequence, {
      released: () => this.committed(changes),
      // The cause may be a failed disk, so this must not use the storage.
      lost: () => {
        this.known.lose(changes);
        this.useKnown();
      },
    });
  }

  /** Another node has committed changes. If an earlier message was lost, `refresh` will find its changes. */
  told(changes: UserChanges): void {
    const { version } = changes;
    if (version > this.known.version) this.options.missedChanges.taking(version, () => this.take(changes));
    this.committed(changes);
  }

  /** A node has connected. If it is new, it would otherwise be open to everybody until it has all data of group 1. */
  greet(node: number): void {
    const { version, row } = this.copy;
    if (version === "") return;
    // This is no change from any version, so the node takes only the default user.
    const changes = { previous: version, version, rows: new Map([[DEFAULT_USER, row]]) };
    this.options.broadcasts.tell(node, { kind: "users", changes });
  }

  get committedUsers(): Pick<UserChanges, "version" | "rows"> {
    return this.known.committed;
  }

  /** The leader has told this node all committed users. */
  fetched(version: ByteString, rows: UserChanges["rows"]): void {
    if (version > this.known.version)
      this.options.missedChanges.taking(version, () => this.replace(version, rows));
  }

  /** Reads the stored users if they are newer than those in memory. */
  refresh(): void {
    const version = this.storedVersion();
    if (version > this.known.version) this.options.missedChanges.taking(version, () => this.readAgain());
  }

  private take(changes: UserChanges): void {
    if (!this.known.add(changes) || !this.users.take(changes)) this.useKnown();
  }

  private committed(changes: UserChanges): void {
    this.known.commit(changes);
    this.keepDefaultUser(changes);
  }

  private readAgain(): void {
    const version = this.storedVersion();
    this.replace(version, version === "" ? this.unstored : readAllUsers(this.options.storage, GROUP));
  }

  private replace(version: ByteString, rows: UserChanges["rows"]): void {
    this.keepDefaultUser({ version, rows });
    this.known.replace(version, rows);
    this.useKnown();
  }

  private useKnown(): void {
    const { version, rows } = this.known.latest;
    this.users.takeAll(version, rows);
  }

  /** These rows are committed. */
  private keepDefaultUser({ version, rows }: Pick<UserChanges, "version" | "rows">): void {
    const { broadcasts, storage } = this.options;
    const row = rows.get(DEFAULT_USER);
    if (!broadcasts.areWanted || row === undefined || row === this.copy.row || version <= this.copy.version)
      return;
    this.copy = { version, row };
    storage.writeMetadata(DEFAULT_USER_COPY, packStrings([version, row]), "mayLag");
  }

  private storedVersion(): ByteString {
    const version = this.options.storage.get(GROUP, USERS_VERSION, "anywhere");
    assert(version !== notInMemory, "a read that may block is answered");
    return version ?? "";
  }
}
