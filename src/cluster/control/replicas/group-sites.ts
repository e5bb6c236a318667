// One site for each group of the cluster, whether this node has a replica or not. A site lives as long as its group, so a request that
// waits at it notices when the replica comes or goes.
import type { Evaluator, Site } from "../../../database/kv/index";
import type { ClusterReports } from "../reports/cluster-reports";

type Reports = Pick<ClusterReports, "groupOf">;
type Leadership = Pick<Site, "leader" | "term">;

const NOBODY: Leadership = { leader: 0, term: 0 };

export class GroupSites {
  private readonly sites: Site[];
  private readonly byGroup = new Map<number, GroupSite>();

  /** `first` is this node's replica of group 1. */
  constructor(
    first: Site,
    private readonly self: number,
    private readonly reports: Reports,
  ) {
    this.sites = [first];
  }

  /** In the order of their groups. This is always the same array. */
  get all(): readonly Site[] {
    return this.sites;
  }

  /** `groups` are all groups besides group 1, each with whether it is on some nodes only. */
  update(groups: ReadonlyMap<number, boolean>, replicaOf: (group: number) => Site | undefined): void {
    for (const [group, site] of this.byGroup) {
      if (groups.has(group)) continue;
      site.assign(undefined, false);
      this.byGroup.delete(group);
    }
    for (const [group, isPlaced] of groups) {
      const site = this.byGroup.get(group) ?? new GroupSite(group, this.self, this.reports);
      this.byGroup.set(group, site);
      const replica = replicaOf(group);
      site.assign(replica, isPlaced || replica === undefined);
    }
    this.sites.length = 1;
    this.sites.push(...[...this.byGroup.values()].sort((one, other) => one.group - other.group));
  }
}

class GroupSite implements Site {
  evaluator: Evaluator | undefined;
  private replica: Site | undefined;
  private usesReports = false;

  constructor(
    readonly group: number,
    private readonly self: number,
    private readonly reports: Reports,
  ) {}

  assign(replica: Site | undefined, usesReports: boolean): void {
    this.replica = replica;
    this.evaluator = replica?.evaluator;
    this.usesReports = usesReports;
  }

  get leader(): number {
    return this.newest.leader;
  }

  get term(): number {
    return this.newest.term;
  }

  /** The highest term wins. A replica that is not a member yet, or not any more, hears nothing from the leader. */
  private get newest(): Leadership {
    const own = this.replica ?? NOBODY;
    const reported = this.usesReports ? this.reports.groupOf(this.group) : undefined;
    if (reported === undefined || reported.leader === 0 || reported.leader === this.self) return own;
    return reported.term > own.term || (reported.term === own.term && own.leader === 0) ? reported : own;
  }
}
