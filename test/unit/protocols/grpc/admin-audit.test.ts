// What the port for nodes records of an operation.
import type { AuditEvent } from "../../../../src/database/access/index";
import { adminServices } from "../../../../src/protocols/grpc/index";
import { AdminClient } from "../../../../src/tools/admin-client/index";
import { refused } from "../../../../src/cluster/control/index";
import type { AdministeredNode } from "../../../../src/cluster/control/index";
import { KvNode } from "../../database/kv/kv-node";
import { startNode } from "../../cluster/peers/linked-node";
import { FakeAdministration, distributionOf } from "./admin-node";

test.each([
  [
    "a refusal is recorded, whatever its words",
    "secret",
    undefined,
    [{ action: "node.remove", resourceId: "4", via: "cli" }],
  ],
  ["a redirection is left to the leader", "secret", "NOT_LEADER", []],
  [
    "a stranger's fields are not recorded",
    "wrong",
    undefined,
    [{ isStranger: true, resourceId: "", detail: "" }],
  ],
] as const)("%s", async (_, secret, code, expected) => {
  const events: AuditEvent[] = [];
  const audit = async (event: AuditEvent): Promise<void> => void events.push(event);
  const administration = new FakeAdministration();
  administration.change = () => refused("FAILED_PRECONDITION", "Send the request to it.", code);
  const node = {
    audit,
    administration,
    distribution: distributionOf(new KvNode()),
    standby: () => undefined,
  };
  const services = adminServices(node as unknown as AdministeredNode, { secret: "secret" });
  const { links } = await startNode(1, {}, { services });
  const client = new AdminClient({ secret, tls: undefined });
  try {
    await expect(
      client.call(`127.0.0.1:${links.port}`, "removeServer", { id: "4" }, 30_000),
    ).rejects.toThrow();
    expect(events).toMatchObject(expected);
  } finally {
    client.close();
    await links.close();
  }
});
