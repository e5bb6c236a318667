// Server reflection, as tools use it that know nothing else about this server.
import { credentials } from "@grpc/grpc-js";
import type { ServiceClientConstructor, ServiceError } from "@grpc/grpc-js";
import { Duplex } from "node:stream";
import { once } from "node:events";
import { reflectionServices } from "../../../../src/protocols/grpc/reflection-service";
import { GrpcReflection } from "grpc-js-reflection-client";
import { stopNodes } from "../../cluster/peers/linked-node";
import { FakeAdministration, startAdminNode } from "./admin-node";

afterEach(stopNodes);

test.each(["v1", "v1alpha"])("tools find RaftAdmin without a leading dot (%s)", async (version) => {
  const { address } = await startAdminNode(new FakeAdministration(), "secret");
  const reflection = new GrpcReflection(address, credentials.createInsecure(), {}, version);
  expect(await reflection.listServices()).toEqual([
    "RaftAdmin",
    "basalt.archive.v1.Archive",
    "basalt.standby.v1.Standby",
    "basalt.backups.v1.Backups",
    "basalt.balancer.v1.Balancer",
    "basalt.admin.v1.Replicas",
    "basalt.admin.v1.Shards",
    "basalt.admin.v1.Upgrades",
    "basalt.admin.v1.Ports",
    "basalt.feeds.v1.Feeds",
    "basalt.replication.v1.Replication",
    "basalt.recovery.v1.Recovery",
    "basalt.admin.v1.Resharding",
    "Distribution",
    "grpc.reflection.v1.ServerReflection",
    "grpc.reflection.v1alpha.ServerReflection",
  ]);
  const methods = await reflection.listMethods("RaftAdmin");
  expect(methods.map(({ name }) => name)).toEqual([
    "Status",
    "Configuration",
    "AddVoter",
    "AddLearner",
    "PromoteLearner",
    "RemoveServer",
    "TransferLeadership",
  ]);
  for (const symbol of [
    "RaftAdmin.Status",
    "RaftStatusRequest",
    `grpc.reflection.${version}.ErrorResponse`,
  ]) {
    await reflection.getDescriptorBySymbol(symbol);
  }
  // A search through the schema would recurse once for each dot.
  await expect(reflection.getDescriptorBySymbol(".".repeat(20_000))).rejects.toThrow("does not know");
  await expect(reflection.getDescriptorBySymbol("Unheard")).rejects.toThrow("does not know Unheard");
});

test("a client that has only the reflected schema can call the service", async () => {
  const { address } = await startAdminNode(new FakeAdministration());
  const reflection = new GrpcReflection(address, credentials.createInsecure());
  const described = await reflection.getDescriptorBySymbol("RaftAdmin");
  const { RaftAdmin } = described.getPackageObject({ keepCase: true, enums: String, longs: String });
  // The package says so only at run time.
  const client = new (RaftAdmin as ServiceClientConstructor)(address, credentials.createInsecure());
  const status = await new Promise((resolve, reject) => {
    client["Status"]?.({}, (error: ServiceError | null, response: unknown) =>
      error === null ? resolve(response) : reject(error),
    );
  });
  client.close();
  expect(status).toMatchObject({ state: "RAFT_STATE_FOLLOWER", leader_id: "2", term: String(2 ** 40) });
});

test("a file is found only by its name", async () => {
  const { address } = await startAdminNode(new FakeAdministration());
  const reflection = new GrpcReflection(address, credentials.createInsecure());
  await expect(reflection.getDescriptorByFileName("absent.proto")).rejects.toThrow(
    "does not know absent.proto",
  );
  const described = await reflection.getDescriptorByFileName("distribution.proto");
  expect(described.getPackageObject()).toHaveProperty("Distribution");
});

test("a caller that does not read gets no further answer until it does", async () => {
  const unread: (() => void)[] = [];
  const stream = new Duplex({
    objectMode: true,
    highWaterMark: 1,
    read: jest.fn(),
    write: (_answer, _encoding, done) => unread.push(done),
  });
  const [serve] = Object.values(reflectionServices([])[0]!.implementation) as unknown as [
    (stream: Duplex) => void,
  ];
  serve(stream);
  for (let count = 0; count < 3; count++) stream.push({ listServices: "" });
  for (const waiting of [2, 1, 0]) {
    await once(stream, "pause");
    expect([unread.length, stream.readableLength]).toEqual([1, waiting]);
    process.nextTick(unread.pop()!);
  }
});
