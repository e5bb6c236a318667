import type { Cluster } from "../app/cluster";

export interface PageProps {
  readonly cluster: Cluster;
  /** The part of the address after the page's name. */
  readonly section: string | undefined;
}
