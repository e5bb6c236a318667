// Main program of the load generator. It is a process of its own, so that its CPU time can be measured separately. It
// serves one request at a time from its parent (load-messages.ts) and exits when the parent is gone.
import { BasaltError, SeededRandom, assert, errorText } from "../../src/base/primitives/index";
import { ClosedLoop } from "./closed-loop";
import type { LoadLimit } from "./closed-loop";
import { GRPC_CALLS } from "./grpc-calls";
import { GrpcClients } from "./grpc-clients";
import { CallFrames } from "./grpc-frames";
import { AscendingKeys, keySource } from "./workloads/key-source";
import type { KeySource } from "./workloads/key-source";
import type { GeneratorAnswer, GeneratorRequest, LoadResult, LoadSpec } from "./load-messages";
import { LoopConnections } from "./loop-connections";
import { OpenLoop } from "./open-loop";
import { SlotKeys } from "./slot-keys";
import { NewNumbers, ValuePool, requestBatch } from "./workloads/request-batch";
import type { RequestBatch } from "./workloads/request-batch";
import { requestTemplate } from "./workloads/request-template";
import { preloads, workloads } from "./workloads/workloads";
import { WriteBatch } from "./workloads/write-batch";
import type { Preload, WeightedRequest } from "./workloads/workload";
import type { PreloadName } from "./workloads/workloads";

const PRELOAD_PIPELINE = 64;
const PRELOAD_BATCH_BYTES = 256 * 1024;

class Generator {
  private connections = new LoopConnections();
  private grpc: GrpcClients | undefined;
  private closedLoop: { run(limit: LoadLimit): Promise<LoadResult> } = new ClosedLoop(this.connections);
  private openLoop = new OpenLoop(this.connections);
  private spec: LoadSpec | undefined;

  async serve(request: GeneratorRequest): Promise<LoadResult | undefined> {
    switch (request.type) {
      case "connect":
        await this.connect(request.spec);
        return undefined;
      case "preload":
        return this.preloadAll(this.connected(), request.kinds);
      case "closed-loop":
        this.connected();
        return this.closedLoop.run(request);
      case "open-loop": {
        const commands = workloads[this.connected().workload].requests.map(({ parts }) => parts[0] as string);
        return this.openLoop.run(request.seconds, request.rate, request.isTraced && commands);
      }
      case "end-load":
        this.openLoop.end();
        return undefined;
    }
  }

  /** Replaces the connections of an earlier load. */
  private async connect(spec: LoadSpec): Promise<void> {
    this.connections.close();
    this.grpc?.close();
    this.spec = spec;
    if (spec.grpc !== undefined) {
      this.grpc = await grpcClients(spec, spec.grpc);
      this.closedLoop = new ClosedLoop(this.grpc);
      return;
    }
    this.connections = new LoopConnections();
    this.closedLoop = new ClosedLoop(this.connections);
    this.openLoop = new OpenLoop(this.connections);
    await this.connections.open(
      [spec.port, ...(spec.otherPorts ?? [])],
      spec.clients,
      this.batches(spec),
      spec.pipeline,
    );
  }

  /** Writes the data of each kind. Returns the result of the last kind. */
  private async preloadAll(spec: LoadSpec, kinds: readonly PreloadName[]): Promise<LoadResult | undefined> {
    if (spec.grpc !== undefined) return this.preloadByGrpc(this.grpc!.frames, spec.keys);
    let result: LoadResult | undefined;
    for (const kind of kinds) result = await this.preload(spec, kind);
    this.connections.setBatches(this.batches(spec), spec.pipeline);
    return result;
  }

  /** Makes the load's own call once for each key. */
  private async preloadByGrpc(frames: CallFrames, count: number): Promise<LoadResult> {
    const { keys } = frames;
    frames.keys = new AscendingKeys(count);
    const result = await this.closedLoop.run({ batches: count });
    frames.keys = keys;
    return result;
  }

  private preload(spec: LoadSpec, kind: PreloadName): Promise<LoadResult> {
    const { requests, keysPerRequest, single = false }: Preload = preloads[kind];
    const keys = single ? 1 : spec.keys;
    const pipeline = Math.max(
      1,
      Math.min(PRELOAD_PIPELINE, Math.floor(PRELOAD_BATCH_BYTES / (spec.valueBytes * keysPerRequest))),
    );
    this.connections.setBatches(batchMaker(requests, spec, pipeline, new AscendingKeys(keys)), pipeline);
    return this.closedLoop.run({ batches: Math.ceil(keys / keysPerRequest / pipeline) });
  }

  private batches(spec: LoadSpec): (port: number) => RequestBatch {
    const { slots, keys } = spec;
    const random = new SeededRandom(spec.seed);
    const makerFor = (source: KeySource): (() => RequestBatch) =>
      batchMaker(workloads[spec.workload].requests, spec, spec.pipeline, source);
    if (slots === undefined) return makerFor(keySource(spec.distribution, keys, random));
    const makers = new Map<number, () => RequestBatch>();
    for (const port of new Set(slots.map((range) => range.port))) {
      const own = slots.filter((range) => range.port === port);
      makers.set(port, makerFor(new SlotKeys(keys, own, random)));
    }
    return (port) => makers.get(port)!();
  }

  private connected(): LoadSpec {
    if (this.spec === undefined) throw new BasaltError("NOT_CONNECTED", "The generator is not connected.");
    return this.spec;
  }
}

function grpcClients(
  spec: LoadSpec,
  { call, connections, firstKey = 0 }: NonNullable<LoadSpec["grpc"]>,
): Promise<GrpcClients> {
  assert(spec.pipeline === 1, "a gRPC client makes one call at a time");
  const { port, clients, valueBytes } = spec;
  const keys = keySource(spec.distribution, spec.keys, new SeededRandom(spec.seed));
  const values = new ValuePool(valueBytes, new SeededRandom(spec.seed + 1));
  return GrpcClients.open(
    port,
    clients,
    connections,
    new CallFrames(GRPC_CALLS[call], keys, firstKey, values, valueBytes),
  );
}

function batchMaker(
  requests: readonly WeightedRequest[],
  spec: LoadSpec,
  pipeline: number,
  keys: KeySource,
): () => RequestBatch {
  const random = new SeededRandom(spec.seed + 1);
  const sources = {
    templates: requests
      .map((request) => requestTemplate(request.parts, request.reply, spec.valueBytes))
      .map((template) => (spec.mayMiss === true ? { ...template, replyBytes: undefined } : template)),
    weights: requests.map((request) => request.weight),
    keys,
    keyDigits: String(spec.keys - 1).length,
    newNumbers: new NewNumbers(Date.now()),
    values: new ValuePool(spec.valueBytes, random, spec.compressible),
    random,
  };
  if (spec.timedWrites === undefined) return () => requestBatch(sources, pipeline);
  return () => new WriteBatch(requestBatch(sources, pipeline), spec.timedWrites === "waitaof");
}

function answer(message: GeneratorAnswer): void {
  process.send?.(message);
}

function main(): void {
  const generator = new Generator();
  process.on("message", (request: GeneratorRequest) => {
    generator.serve(request).then(
      (result) => request.type === "end-load" || answer({ type: "done", result }),
      (error: unknown) => answer({ type: "failed", message: errorText(error) }),
    );
  });
  process.on("disconnect", () => process.exit(0));
}

main();
