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
  { rooms: [room("embedded", "free", "node:*")] },
  { rooms: [room("base", "deterministic"), room("console", "free", "preact", "preact/hooks", "uplot")] },
  {
    rooms: [
      room(
        "config",
        "free",
        "node:buffer",
        "node:crypto",
        "node:fs",
        "node:net",
        "node:os",
        "node:path",
        "smol-toml",
      ),
      room("observability", "free", "node:fs", "node:perf_hooks", "pino", "prom-client"),
    ],
  },
  { rooms: [room("ports", "free", "node:*")] },
  {
    rooms: [room("resp", "deterministic"), room("rdb", "deterministic")],
  },
  { rooms: [room("addon", "free", "node:fs", "node:module", "node:path", "node:util")] },
  { rooms: [room("storage", "free", "node:crypto", "node:fs", "node:path", "node:util")] },
  { rooms: [room("archive", "free", "node:*", "@aws-sdk/client-s3", "@aws-sdk/lib-storage")] },
  { rooms: [room("raft/core", "pure")] },
  { rooms: [room("raft/host", "deterministic")] },
  { rooms: [room("routing", "pure")] },
  { rooms: [room("kv", "deterministic")] },
  { rooms: [room("json", "free", "node:buffer", "re2js")] },
  { rooms: [room("transactions", "deterministic")] },
  { rooms: [room("dispatch", "deterministic")] },
  {
    rooms: [
      room(
        "search",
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
  { rooms: [room("access", "deterministic", "node:crypto", "jose")] },
  { rooms: [room("database", "deterministic", "node:crypto", "node:v8")] },
  {
    rooms: [room("proto", "deterministic", "protobufjs", "protobufjs/ext/descriptor", "protobufjs/minimal")],
  },
  { rooms: [room("peers", "free", "node:*", "@grpc/grpc-js")] },
  { rooms: [room("cluster", "free", "node:crypto", "node:zlib")] },
  // These come first, because they lie inside other rooms. Every node loads them, and they load no protocol.
  {
    rooms: [room("adapters/grpc/ordered", "deterministic"), room("adapters/dynamodb/store", "deterministic")],
  },
  {
    rooms: [
      room("adapters/redis", "free", "node:*"),
      room("adapters/grpc", "free", "node:*", "@grpc/grpc-js"),
      room("adapters/dynamodb", "free", "node:*"),
      room(
        "adapters/http",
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
  { rooms: [room("node", "deterministic")] },
  { rooms: [room("protocols", "deterministic"), room("standby", "deterministic")] },
  {
    rooms: [
      room(
        "server",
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
  { rooms: [room("terminal", "free")] },
  {
    rooms: [
      room("transfer", "free", "node:*"),
      room("table-transfer", "free", "node:*", "csv-parse", "@streamparser/json"),
    ],
  },
  { rooms: [room("admin-client", "free", "node:*", "@grpc/grpc-js")] },
  { rooms: ["backup", "point-in-time", "redis-conf"].map((folder) => room(folder, "free", "node:*")) },
  { rooms: [room("cli", "free", "node:*", "commander")] },
];

export const ROOMS: readonly Room[] = TABLE.flatMap(({ rooms }, line) =>
  rooms.map((each) => ({ ...each, line })),
);

/** Folders with a stricter purity than their room. */
export const STRICTER_FOLDERS: readonly { readonly folder: string; readonly purity: Purity }[] = [
  { folder: "cluster/balancer/planner", purity: "pure" },
  { folder: "cluster/balancer", purity: "deterministic" },
  { folder: "cluster/health", purity: "deterministic" },
  { folder: "cluster/replicas", purity: "deterministic" },
  { folder: "cluster/reports", purity: "deterministic" },
  { folder: "cluster/catalog", purity: "deterministic" },
  { folder: "cluster/nodes", purity: "deterministic" },
  { folder: "adapters/dynamodb/actions", purity: "deterministic" },
];

/** The only room that may load a native addon. */
export const ADDON_ROOM = "addon";

/** The room of a path below src/. */
export function roomOf(path: string): Room | undefined {
  return ROOMS.find(({ folder }) => path.startsWith(`${folder}/`));
}

export function purityOf(path: string): Purity {
  const stricter = STRICTER_FOLDERS.find(({ folder }) => path.startsWith(`${folder}/`));
  return stricter?.purity ?? roomOf(path)?.purity ?? "free";
}
