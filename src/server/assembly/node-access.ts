// The tokens and the audit log of a node. Their rows lie in group 1, and operations reach them.
import type { Eras } from "../../base/primitives/index";
import { AuditLog, Tokens, addSigningKey, readSigningKeys } from "../../database/access/index";
import type { Database } from "../../database/facade/index";
import type { Operations } from "../../database/dispatch/index";
import type { NodeOptions } from "./node-options";

export interface NodeAccess {
  readonly tokens: Tokens;
  readonly audit: AuditLog;
}

export function newAccess(
  database: Database,
  runner: Operations,
  eras: Eras,
  options: NodeOptions,
): NodeAccess {
  const { config, clock, scheduler, logger } = options;
  const { storage } = options.disk;
  const { access } = database;
  const first = database.options.evaluator;
  const shared = { runner, clock, storage };
  runner.register(readSigningKeys);
  runner.register(addSigningKey);
  const tokens = new Tokens({ ...shared, users: access.users, first, lifeSeconds: config.tokenLifetime });
  const audit = new AuditLog({
    ...shared,
    node: config.nodeId,
    eras,
    leadsFirstGroup: () => first.available,
    retentionMs: config.auditRetention * 1000,
    scheduler,
    logger,
  });
  access.audit = audit;
  return { tokens, audit };
}
