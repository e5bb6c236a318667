// The actions of the audit log in words.
import type { AuditEntry } from "../../../client/index";
import { capitalized, joined } from "./format";
import { shown } from "./values";

const ACTIONS: Readonly<Record<string, string>> = {
  "access_key.create": "Create access key",
  "access_key.delete": "Delete access key",
  "audit.summary": "Many requests",
  "auth.login": "Log in",
  "auth.rotate_keys": "Sign tokens with new key",
  "backup.begin_restore": "Begin restore",
  "backup.finish_restore": "Finish restore",
  "client.close": "Disconnect client",
  "cluster.finish_upgrade": "Finish upgrade",
  "cluster.recover": "Recover from lost majority",
  "config.resetstat": "Reset statistics",
  "config.rewrite": "Rewrite configuration file",
  "config.set": "Change setting",
  "database.flush": "Delete all keys of database",
  "database.flush_all": "Delete all keys",
  "database.swap": "Swap databases",
  "failover.disable": "Turn off repairs",
  "failover.enable": "Turn on repairs",
  "job.add": "Add a shard, as job",
  "job.evacuate": "Empty a shard, as job",
  "job.merge": "Merge shards, as job",
  "job.move": "Move keys, as job",
  "job.rollback": "Roll back job",
  "job.split": "Split a shard, as job",
  "job.spread": "Spread keys, as job",
  "node.add_learner": "Add, without a vote, node",
  "node.join": "Admit node",
  "replica.move": "Move a copy of shard",
  "replica.set_factor": "Set the number of copies",
  "shard.failover": "Fail over shard",
  "shard.promote": "Change the leader of shard",
  "shard.set_status": "Allow or refuse writes to shard",
  "user.load": "Load users from their file",
  "user.reset_password": "Reset the password of user",
  "user.save": "Save users to their file",
  "user.set": "Change user",
  "user.update": "Change user",
};

const WAYS: Readonly<Record<string, string>> = {
  http: "HTTP",
  grpc: "gRPC",
  cli: "command line",
  redis: "Redis",
  dynamodb: "DynamoDB",
  balancer: "",
};

/** "Delete user vera". An action without words of its own reads verb first. */
export function actionOf({ action, resource_id }: Pick<AuditEntry, "action" | "resource_id">): string {
  const words = ACTIONS[action] ?? capitalized(action.split(".").reverse().join(" ").replaceAll("_", " "));
  return resource_id === "" ? words.replace(/, as job$/, "") : `${words} ${shown(resource_id, 200)}`;
}

/** "Redis · 10.0.0.7" */
export function wayOf({ via, ip }: AuditEntry): string {
  return joined(WAYS[via] ?? via, ip);
}

/** After such an entry, data may be missing. */
export function deletesData({ action, success }: AuditEntry): boolean {
  return success && /^(?:database|table)\./.test(action);
}
