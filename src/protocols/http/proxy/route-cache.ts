// Keeps a router's routes current. It asks one node every second, and sooner after a failure.
//
// If that node has no answer, or knows no leader of the catalog, the next ones are asked, and at last the mirror. If none has anything
// better, the cached routes stay in use.
import { BasaltError, errorText } from "../../../base/primitives/index";
import type { Logger } from "../../../base/observability/index";
import { parseRoutes } from "../router/routes";
import type { Routes } from "../router/routes";
import type { NodePools } from "./node-pools";
import { RouteTable } from "./route-table";

export interface RouteCacheOptions {
  /** The URLs of `--cluster`. */
  readonly seeds: readonly string[];
  /** Reads the routes of a catalog mirror. */
  readonly readMirror: (() => Promise<string>) | undefined;
  /** The header with which this router itself logs in. */
  readonly authorization: string | undefined;
  readonly zone: string;
  readonly logger: Logger;
}

const POLL_MS = 1000;
const HURRIED_MS = 100;
const NODES_PER_POLL = 5;
const SILENT_MS = 10_000;

export class RouteCache {
  /** undefined until the first routes arrive. */
  table: RouteTable | undefined;
  /** When a node or the mirror last confirmed the routes, and when any node last answered; monotonic. */
  confirmedMs = performance.now();
  private answeredMs = -Infinity;
  /** The node that is asked first. */
  private source: string | undefined;
  private text = "";
  private readonly givenUrls = new Map<string, string>();
  private turn = 0;
  private problem: string | undefined;
  private timer: NodeJS.Timeout | undefined;
  private phase: "polling" | "waiting" | "hurrying" | "stopped" = "polling";

  constructor(
    private readonly pools: NodePools,
    private readonly options: RouteCacheOptions,
  ) {}

  /** Rejects only if the cluster refuses this router's login. A cluster that is down may come up later. */
  async start(): Promise<void> {
    const problems = await this.poll();
    const refusal = problems.find((error) => error instanceof BasaltError && error.code === "LOGIN_REFUSED");
    if (this.table === undefined && refusal instanceof BasaltError) throw refusal;
    // The mirror has named the nodes. They know better.
    if (this.table !== undefined && this.source === undefined) await this.poll();
    this.schedule("waiting");
  }

  stop(): void {
    this.phase = "stopped";
    clearTimeout(this.timer);
  }

  /** A node has failed, so the routes are about to change. */
  hurry(): void {
    if (this.phase === "waiting") this.schedule("hurrying");
  }

  whyNotReady(): string | undefined {
    return performance.now() - this.answeredMs < SILENT_MS ? undefined : "No node of the cluster answers.";
  }

  /** The node for the next try of a request. undefined if all were tried. */
  choose(shard: string, isEventual: boolean, tried: readonly string[]): string | undefined {
    const { pools, table } = this;
    const best = tried.length === 0 ? table?.best(shard, isEventual) : undefined;
    if (best !== undefined && !pools.isDown(best)) return best;
    const rest = [...(table?.others(shard) ?? []), ...this.options.seeds].filter(
      (url) => !tried.includes(url),
    );
    return rest.find((url) => !pools.isDown(url)) ?? rest[0];
  }

  private schedule(phase: "waiting" | "hurrying"): void {
    if (this.phase === "stopped") return;
    clearTimeout(this.timer);
    this.phase = phase;
    const poll = (): void => {
      this.phase = "polling";
      void this.poll().then(() => this.schedule("waiting"));
    };
    this.timer = setTimeout(poll, phase === "waiting" ? POLL_MS : HURRIED_MS);
  }

  /** Returns the errors of the sources that have failed. */
  private async poll(): Promise<unknown[]> {
    const { readMirror, seeds } = this.options;
    const known = [...new Set([...seeds, ...(this.table?.urls ?? [])])];
    const problems: unknown[] = [];
    const next = (): string => known[this.turn++ % known.length]!;
    let url = this.source;
    this.source = undefined;
    for (let left = Math.min(known.length, NODES_PER_POLL); left > 0 && this.source === undefined; left--) {
      await this.ask(url ?? next()).catch((error: unknown) => problems.push(error));
      url = undefined;
    }
    if (this.source === undefined && readMirror !== undefined)
      await readMirror()
        .then((text) => this.take(text, undefined))
        .catch((error: unknown) => problems.push(error));
    this.report(this.source === undefined ? problems : []);
    return problems;
  }

  private async ask(url: string): Promise<void> {
    const { status, text } = await this.pools.get(url, "/v1/routes", {
      authorization: this.options.authorization,
    });
    if (status === 200 || status === 401 || status === 403) this.answeredMs = performance.now();
    if (status === 401 || status === 403)
      throw new BasaltError(
        "LOGIN_REFUSED",
        `${url} refuses this router with status ${status}. Give --user and --password of any user of the cluster.`,
      );
    if (status !== 200) throw new Error(`${url} answers with status ${status}. Is it a router port?`);
    this.take(text, url);
    this.source = url;
  }

  /** Throws unless the routes are good. `url` is undefined for the mirror. */
  private take(text: string, url: string | undefined): void {
    const { logger, seeds, zone } = this.options;
    const before = this.table?.routes;
    if (text !== this.text) {
      const routes = parseRoutes(text);
      const isGiven = url === undefined || seeds.includes(url);
      const flaw = before && flawOf(routes, before, isGiven);
      if (flaw !== undefined) throw new Error(`${url ?? "The mirror"} ${flaw}.`);
      if (routes.cluster_id !== before?.cluster_id) this.givenUrls.clear();
      if (url !== undefined && isGiven) this.givenUrls.set(routes.served_by, url);
      this.table = new RouteTable(routes, zone, this.givenUrls);
      this.text = text;
      if (routes.version !== before?.version)
        logger.info({ version: routes.version }, "the routes have changed");
    }
    this.confirmedMs = performance.now();
  }

  private report(problems: readonly unknown[]): void {
    const { logger } = this.options;
    const problem = problems.length === 0 ? undefined : [...new Set(problems.map(errorText))].join(" ");
    if (this.phase === "stopped" || (problem === undefined) === (this.problem === undefined)) return;
    this.problem = problem;
    if (problem === undefined) logger.info("the routes are current again");
    else logger.warn({ problem }, "no node has current routes; requests go to the nodes that are known");
  }
}

/** Why the cached routes are better. The address of a former member may belong to another cluster by now. */
function flawOf(routes: Routes, cached: Routes, isGiven: boolean): string | undefined {
  if (routes.cluster_id !== cached.cluster_id) return isGiven ? undefined : "belongs to another cluster";
  if (routes.version < cached.version) return "has an older catalog";
  return routes.shards[0]?.leader === null ? "knows no leader of the catalog" : undefined;
}
