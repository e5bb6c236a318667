// The rooms of src/ as a table. A room may import only rooms on lines above its own, only through their `index.ts`, and
// only the packages and Node modules that are listed for it.

/** The globals and modules that a room may use. */
export type Purity =
  /** A pure state machine: no clock, no random numbers, no I/O, no promises, nothing of the process. */
  | "pure"
  /** Clock and random numbers are passed in, so that a simulation can replay the code. */
  | "deterministic"
  | "free";

export interface Room {
  /** Folder below src/. */
  readonly folder: string;
  /** Line in the table. Rooms on the same line may not import each other. */
  readonly line: number;
  /** Packages and `node:` modules that the room may import. `node:*` allows all Node modules. */
  readonly mayImport: readonly string[];
  readonly purity: Purity;
}

interface Line {
  readonly rooms: readonly Omit<Room, "line">[];
}

function room(folder: string, purity: Purity, ...mayImport: string[]): Omit<Room, "line"> {
  return { folder, purity, mayImport };
}

const TABLE: readonly Line[] = [
  // These two use only the public APIs, so they stand where they can import nothing of the server.
  { rooms: [room("client", "free")] },
  // It runs in the user's program, which must not have to load the server.
  { rooms: [room("tools/embedded", "free", "node:*")] },
  {
    rooms: [
      room("base/primitives", "deterministic"),
      room("tools/console", "free", "preact", "preact/hooks", "uplot"),
    ],
  },
  {
    rooms: [
      room(
        "base/config",
        "free",
        "node:buffer",
        "node:crypto",
        "node:fs",
        "node:net",
        "node:os",
        "node:path",
        "smol-toml",
      ),
      room("base/observability", "free", "node:fs", "node:perf_hooks", "pino", "prom-client"),
    ],
  },
  {
    rooms: [room("formats/resp", "deterministic"), room("formats/rdb", "deterministic")],
  },
  { rooms: [room("storage/addon", "free", "node:fs", "node:module", "node:path", "node:util")] },
  { rooms: [room("storage/engine", "free", "node:crypto", "node:fs", "node:path", "node:util")] },
  { rooms: [room("storage/archive-files", "free", "node:*", "@aws-sdk/client-s3", "@aws-sdk/lib-storage")] },
  { rooms: [room("raft/core", "pure")] },
  { rooms: [room("raft/host", "deterministic")] },
  { rooms: [room("database/routing", "pure")] },
  { rooms: [room("database/kv", "deterministic")] },
  { rooms: [room("database/json", "free", "node:buffer", "re2js")] },
  { rooms: [room("database/transactions", "deterministic")] },
  { rooms: [room("database/dispatch", "deterministic")] },
  {
    rooms: [
      room(
        "database/search",
        "free",
        "node:buffer",
        "node:crypto",
        "node:fs",
        "node:fs/promises",
        "node:os",
        "node:path",
        "node:v8",
        "node:vm",
        "node:worker_threads",
        "double-metaphone",
        "jsts",
      ),
    ],
  },
  { rooms: [room("database/access", "deterministic", "node:crypto", "jose")] },
  { rooms: [room("database/facade", "deterministic", "node:crypto", "node:v8")] },
  {
    rooms: [
      room(
        "cluster/messages",
        "deterministic",
        "protobufjs",
        "protobufjs/ext/descriptor",
        "protobufjs/minimal",
      ),
    ],
  },
  { rooms: [room("cluster/peers", "free", "node:*", "@grpc/grpc-js")] },
  { rooms: [room("cluster/control", "free", "node:crypto", "node:zlib")] },
  { rooms: [room("protocols/listeners", "free", "node:*")] },
  // These come first, because they lie inside other rooms. Every node loads them, and they load no protocol.
  {
    rooms: [
      room("protocols/grpc/ordered", "deterministic"),
      room("protocols/dynamodb/store", "deterministic"),
    ],
  },
  {
    rooms: [
      room("protocols/redis", "free", "node:*"),
      room("protocols/grpc", "free", "node:*", "@grpc/grpc-js"),
      room("protocols/dynamodb", "free", "node:*"),
      room(
        "protocols/http",
        "free",
        "node:*",
        "fastify",
        "undici",
        "@sinclair/typebox",
        "@sinclair/typebox/compiler",
        "@sinclair/typebox/errors",
      ),
    ],
  },
  { rooms: [room("server/assembly", "deterministic")] },
  { rooms: [room("server/protocol-wiring", "deterministic"), room("server/standby", "deterministic")] },
  {
    rooms: [
      room(
        "server/process",
        "free",
        "node:*",
        "etcd3",
        "pg",
        ...["api", "core", "exporter-trace-otlp-http", "resources", "sdk-trace"].map(
          (name) => `@opentelemetry/${name}`,
        ),
      ),
    ],
  },
  // The command line and its engines. They stand below the server, so that it cannot load them.
  { rooms: [room("tools/terminal", "free")] },
  {
    rooms: [
      room("tools/key-transfer", "free", "node:*"),
      room("tools/table-transfer", "free", "node:*", "csv-parse", "@streamparser/json"),
    ],
  },
  { rooms: [room("tools/admin-client", "free", "node:*", "@grpc/grpc-js")] },
  {
    rooms: ["tools/folder-backup", "tools/archive-restore", "tools/redis-conf"].map((folder) =>
      room(folder, "free", "node:*"),
    ),
  },
  { rooms: [room("cli", "free", "node:*", "commander")] },
];

export const ROOMS: readonly Room[] = TABLE.flatMap(({ rooms }, line) =>
  rooms.map((each) => ({ ...each, line })),
);

/** Folders with a stricter purity than their room. */
export const STRICTER_FOLDERS: readonly { readonly folder: string; readonly purity: Purity }[] = [
  { folder: "cluster/control/balancer/planner", purity: "pure" },
  { folder: "cluster/control/balancer", purity: "deterministic" },
  { folder: "cluster/control/health", purity: "deterministic" },
  { folder: "cluster/control/replicas", purity: "deterministic" },
  { folder: "cluster/control/reports", purity: "deterministic" },
  { folder: "cluster/control/catalog", purity: "deterministic" },
  { folder: "cluster/control/nodes", purity: "deterministic" },
  { folder: "protocols/dynamodb/actions", purity: "deterministic" },
];

/** The only room that may load a native addon. */
export const ADDON_ROOM = "storage/addon";

/** The room of a path below src/. */
export function roomOf(path: string): Room | undefined {
  return ROOMS.find(({ folder }) => path.startsWith(`${folder}/`));
}

export function purityOf(path: string): Purity {
  const stricter = STRICTER_FOLDERS.find(({ folder }) => path.startsWith(`${folder}/`));
  return stricter?.purity ?? roomOf(path)?.purity ?? "free";
}
