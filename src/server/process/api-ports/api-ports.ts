// Opens and closes the ports of all APIs other than Redis. To add one, add a line to `apisOf`.
import { ApiLogin } from "../../../database/access/index";
import type { ApiAccess, AuditEvent } from "../../../database/access/index";
import type { TlsCertificates } from "../../../protocols/redis/index";
import { BasaltError, machineOf } from "../../../base/primitives/index";
import type { Clock } from "../../../base/primitives/index";
import { endpointOf, notLeading } from "../../../cluster/control/index";
import {
  DEFAULT_ADMIN_PORT,
  DEFAULT_API_PORTS,
  optionName,
  clusterSecretsOf,
  readTlsFiles,
} from "../../../base/config/index";
import type { PortSetting, ServerConfig } from "../../../base/config/index";
import { CallStatistics } from "../../../base/observability/index";
import type { Logger } from "../../../base/observability/index";
import { ApiPort, HTTP_LIMITS, STRANGER_LIMITS } from "../../../protocols/listeners/index";
import type { ApiProtocol } from "../../../protocols/listeners/index";
import type { FullNode } from "../../protocol-wiring/index";
import { LOOPBACK } from "../cores/core-config";
import { portShare } from "../memory/memory-budget";
import { managerMetrics } from "../metrics/manager-metrics";
import type { NodeRouter } from "../router/node-router";

interface Api {
  /** In the log, and in metrics. */
  readonly name: "kv" | "dynamodb" | "router" | "manager" | "managerMetrics" | "admin";
  /** In the audit log. */
  readonly via: AuditEvent["via"];
  readonly load: (statistics: CallStatistics) => Promise<ApiProtocol<ApiLogin>>;
}

export interface ApiPortsOptions {
  readonly config: ServerConfig;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly router: NodeRouter;
  /** undefined unless these ports use TLS. */
  readonly certificates: TlsCertificates | undefined;
  /** For each port. */
  readonly maxConnections: number;
}

function apisOf(node: FullNode, { config, logger, clock, router }: ApiPortsOptions): readonly Api[] {
  const { tracer } = node.operations;
  const managerCalls = new CallStatistics();
  const whyUnhealthy = (): string | undefined => node.storageFailure?.message;
  // The memory governor of an idle node would notice the bytes a second late.
  const held = { ...portShare(config), onLarge: () => node.options.scheduler.polls?.stir() };
  const http = { whyUnhealthy, logger, tracer, limits: { ...HTTP_LIMITS, ...held } };
  const loadDataRoutes = () => router.routes(accessOf(node, clock, "http", true), held);
  return [
    {
      name: "kv",
      via: "grpc",
      async load(statistics) {
        const { CALL_LIMITS, kvServer } = await import("../../../protocols/grpc/index.js");
        const { catalog, first } = node.shards;
        // Nodes do not know one another's kv ports, so the refusal names the leader only by its id.
        const refusal = () => notLeading(first.raft.report(), () => "");
        const distribution = { catalog, level: node.options.disk.level, notLeading: refusal };
        const limits = { ...CALL_LIMITS, ...held };
        return kvServer({ keys: node.ordered.keys, distribution, clock, statistics, tracer, limits });
      },
    },
    {
      name: "dynamodb",
      via: "dynamodb",
      async load(statistics) {
        const { DynamoDbServer, EXCHANGE_LIMITS } = await import("../../../protocols/dynamodb/index.js");
        return new DynamoDbServer({
          store: node.tables.scope,
          whyNotReady: () => whyUnhealthy() ?? node.whyNotReady(),
          origins: config.dynamodbOrigins,
          limits: { ...EXCHANGE_LIMITS, ...held, replyBytes: 2 * held.heldBytes },
          statistics,
          logger,
        });
      },
    },
    {
      name: "router",
      via: "http",
      async load(statistics) {
        const { HttpServer, ROUTER_TITLE, loginRoute } = await import("../../../protocols/http/index.js");
        const routes = [loginRoute(node.access.tokens, "/v1/auth/login"), ...(await loadDataRoutes())];
        return HttpServer.create({ title: ROUTER_TITLE, routes, statistics, ...http });
      },
    },
    {
      name: "manager",
      via: "http",
      async load() {
        const { managerServer } = await import("../../../protocols/http/index.js");
        const dataRoutes = await loadDataRoutes();
        const scope = {
          ...node.access,
          node: config.nodeId,
          management: () => node.control?.management,
          users: node.database.access.users,
          tables: node.tables.scope,
          spread: (index: number) => node.spread(index),
          startedAtMs: node.database.startedAtMs,
          clock,
        };
        const { MODULE_TYPES } = await import("../../../protocols/redis/index.js");
        const typeViews = Object.fromEntries(MODULE_TYPES.map(({ name, view }) => [name, view]));
        return managerServer({ scope, dataRoutes, typeViews, statistics: managerCalls, ...http });
      },
    },
    {
      name: "managerMetrics",
      via: "http",
      async load() {
        const { managerMetricsServer } = await import("../../../protocols/http/index.js");
        return managerMetricsServer(managerMetrics(node, managerCalls), { whyUnhealthy, logger });
      },
    },
    {
      name: "admin",
      via: "grpc",
      async load() {
        const { AdminServer } = await import("../../../protocols/grpc/index.js");
        return new AdminServer({
          control: () => node.control,
          secrets: clusterSecretsOf(config.core?.server ?? config),
          hasGrpcPort: hasGrpcPort(node),
          peers: {
            ...clusterSecretsOf(node.options.config),
            tls: node.cluster && readTlsFiles(config, clock.wallMs()),
          },
          statistics: managerCalls,
          clock,
          tracer,
        });
      },
    },
  ];
}

/** The port on which the cores of one server meet does not count. */
function hasGrpcPort({ cluster, options }: FullNode): boolean {
  return cluster !== undefined && options.config.peerHost === undefined;
}

/** `--grpc-port` opens or closes the way for administration. The admin port is for nodes that were told neither. */
function defaultPortOf({ name }: Api, node: FullNode, { grpcPort }: ServerConfig): PortSetting {
  if (name !== "admin") return DEFAULT_API_PORTS[`${name}Port`];
  return grpcPort === undefined && !hasGrpcPort(node) ? DEFAULT_ADMIN_PORT : "off";
}

export class ApiPorts {
  /** Of all ports but those for administration. */
  readonly statistics = new CallStatistics();
  /** By name. */
  readonly open = new Map<string, ApiPort<ApiLogin>>();
  private closed: Promise<unknown> | undefined;

  constructor(
    private readonly node: FullNode,
    private readonly options: ApiPortsOptions,
  ) {}

  /** Returns the open ports by name. Call it after all other ports are open, so that a default takes none of their numbers. */
  async listen(): Promise<Record<string, number>> {
    const { config, logger, certificates, maxConnections } = this.options;
    const ports: Record<string, number> = {};
    const limits = { ...STRANGER_LIMITS, connections: maxConnections };
    // undefined: the user has not chosen one.
    const given = ({ name }: Api) => config[`${name}Port`];
    // A default must not take a number that the user has given to another API.
    const apis = apisOf(this.node, this.options).toSorted(
      (a, b) => Number(given(a) === undefined) - Number(given(b) === undefined),
    );
    for (const api of apis) {
      const { name } = api;
      const port = given(api) ?? defaultPortOf(api, this.node, config);
      if (port === "off") continue;
      const warn = (why: string): void =>
        logger.warn(
          `The ${name} port stays closed. ${why} Set --${optionName(`${name}Port`)} to another number, or to off.`,
        );
      if (
        given(api) === undefined &&
        [...(config.cluster?.values() ?? [])].some((each) => each.endsWith(`:${port}`))
      ) {
        warn(`A member of --cluster uses its default, ${port}.`);
        continue;
      }
      // Such nodes often have 9090, 9091 and 9092 for their metrics. One that found its port taken would not start.
      if (given(api) === undefined && name === "managerMetrics" && sharesItsHost(this.node, config)) {
        warn(`Another node on this host may use its default, ${port}.`);
        continue;
      }
      const access = accessOf(this.node, this.options.clock, api.via, DATA_PORTS.includes(name));
      const opened = new ApiPort({
        newLogin: (address, known) => new ApiLogin(access, address, known),
        certificates,
        alpn: [api.via === "grpc" ? "h2" : "http/1.1"],
        limits,
        logger,
        load: () => api.load(this.statistics),
      });
      try {
        // A core gets the connections of shared ports from its supervisor.
        const isShared = config.core !== undefined && !name.startsWith("manager") && name !== "admin";
        ports[name] = await (isShared ? opened.listen(LOOPBACK, 0) : opened.listen(config.host, port));
        this.open.set(name, opened);
      } catch (error) {
        if (given(api) !== undefined || !(error instanceof BasaltError)) throw error;
        warn(error.message);
      }
    }
    return ports;
  }

  async close(): Promise<void> {
    this.closed ??= Promise.all([...this.open.values()].map((port) => port.close()));
    await this.closed;
  }
}

function sharesItsHost({ cluster }: FullNode, config: ServerConfig): boolean {
  const hosts = new Map(cluster?.view.members.map(({ id, host }) => [id, host]));
  for (const [id, address] of config.cluster ?? []) hosts.set(id, endpointOf(address).host);
  const own = hosts.get(config.nodeId) ?? config.advertiseHost;
  return [...hosts].some(([id, host]) => machineOf(id) !== config.nodeId && host === own);
}

const DATA_PORTS: readonly string[] = ["kv", "dynamodb", "router"];

function accessOf(node: FullNode, clock: Clock, via: AuditEvent["via"], isForData: boolean): ApiAccess {
  const { access } = node.database;
  return {
    users: access.users,
    throttle: access.throttle,
    get userFetch() {
      const { userFetch } = node.database;
      return userFetch && { isForData, waitFor: userFetch.waitFor.bind(userFetch) };
    },
    tokens: node.access.tokens,
    audit: node.access.audit.record,
    denied(call, address) {
      access.log.add({ ...call, context: "toplevel", client: `addr=${address}` }, clock.wallMs());
      if (call.reason === "auth") access.auditFailedLogin(call.user, via, address);
    },
  };
}
