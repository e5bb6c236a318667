// Starts the servers that the loads need, fills their tables, and runs the loads with autocannon.
import type autocannon from "autocannon";
import { BasaltError } from "../../src/base/primitives/index";
import {
  CONNECTIONS,
  QUIET_WINDOW_MS,
  acceptsConnections,
  bareServer,
  runHttpLoad,
} from "../autocannon/index";
import type { Rig, Sample } from "../harness/index";
import { untilQuiet } from "../measure/index";
import { withFlags, withPort } from "../servers/index";
import type { ServerKind, ServerProcess, ServerProgram } from "../servers/index";
import { ask, createTable, headersOf } from "./calls";
import { ITEM_BYTES, PARTITION_ITEMS, itemOf, loads, requestOf } from "./loads";
import type { Load, LoadName, System, TableName } from "./loads";

export const SMALL_ITEMS = 10_000;
/** Each connection repeats its requests. Together they reach all items of the small table. */
const ITEMS_PER_CONNECTION = SMALL_ITEMS / CONNECTIONS;
const BATCH_ITEMS = 25;
/** After a table is filled, compactions take a while. */
const FILLED_LIMIT_MS = 15_000;

function programOf(system: System, basalt: ServerKind): ServerProgram {
  const named = { name: `dynamodb-${system}`, program: process.execPath, isReady: acceptsConnections };
  if (system === "bare") return bareServer({ Item: itemOf(0) });
  if (system === "dynalite") {
    const words = [require.resolve("dynalite/cli.js"), "--host", "127.0.0.1", "--createTableMs", "0"];
    return {
      ...named,
      title: "dynalite",
      args: (port, dataDir) => [...words, "--port", String(port), "--path", dataDir],
    };
  }
  const args = (port: number, dataDir: string): string[] =>
    withFlags(withPort(basalt, "dynamodb", port), "--shards", system).args(0, dataDir);
  return { ...named, title: basalt.title, program: basalt.program, args };
}

export class Session {
  private readonly servers = new Map<System, ServerProcess>();
  /** The tables that exist, as "system table". */
  private readonly tables = new Set<string>();

  constructor(
    private readonly rig: Rig,
    private readonly largeItems: number,
  ) {}

  async prepare(name: LoadName): Promise<void> {
    const { system, table, call }: Load = loads[name];
    const server = this.servers.get(system) ?? (await this.rig.server(programOf(system, this.rig.basalt)));
    this.servers.set(system, server);
    if (system === "bare" || this.tables.has(`${system} ${table}`)) return;
    this.tables.add(`${system} ${table}`);
    await createTable(server.port, table);
    if (call === "put") return;
    await fill(server.port, table, this.itemsOf(table));
    await untilQuiet(server.pid, QUIET_WINDOW_MS, FILLED_LIMIT_MS);
  }

  run(name: LoadName, seconds: number): Promise<Sample> {
    const load: Load = loads[name];
    const server = this.servers.get(load.system)!;
    const minReplyBytes =
      { put: 0, get: 1, query: PARTITION_ITEMS, queryIndex: PARTITION_ITEMS }[load.call] * ITEM_BYTES;
    return runHttpLoad({ name, server, seconds, requests: () => this.requestsOf(load), minReplyBytes });
  }

  private itemsOf(table: TableName): number {
    return table === "large" ? this.largeItems : SMALL_ITEMS;
  }

  /** Puts alternate between two versions of their items, so nearly all of them move the entries of both indexes. */
  private requestsOf(load: Load): autocannon.Request[] {
    const numbers = Array.from({ length: ITEMS_PER_CONNECTION }, () =>
      Math.floor(Math.random() * this.itemsOf(load.table)),
    );
    const versions = load.call === "put" ? [1, 2].map(() => Math.floor(Math.random() * 1000)) : [0];
    return versions.flatMap((version) =>
      numbers.map((number) => {
        const [action, request] = requestOf(load, number, version);
        return { method: "POST", path: "/", headers: headersOf(action), body: JSON.stringify(request) };
      }),
    );
  }
}

async function fill(port: number, table: TableName, items: number): Promise<void> {
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < items) {
      const puts = Array.from({ length: Math.min(BATCH_ITEMS, items - next) }, () => ({
        PutRequest: { Item: itemOf(next++) },
      }));
      const reply = await ask(port, "BatchWriteItem", { RequestItems: { [table]: puts } });
      if (reply.includes("PutRequest")) throw new BasaltError("WRONG_REPLY", "A batch was not processed.");
    }
  };
  await Promise.all(Array.from({ length: 16 }, write));
}
