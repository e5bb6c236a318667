// While the cluster's secret changes, this node has two, and another node may know only one of them. This remembers which one that is.
import type { ClusterSecrets } from "../admin/cluster-secret";

export class SecretChoice {
  private readonly byNode = new Map<number, string>();

  constructor(private readonly secrets: ClusterSecrets) {}

  /** The secret to show to the node. */
  of(node: number): string {
    return this.byNode.get(node) ?? this.secrets.secret;
  }

  /** The node has shown this secret. */
  note(node: number, secret: string): void {
    this.byNode.set(node, secret);
  }

  /** The node has refused this secret. Returns false if there is no other one to try. */
  refused(node: number, tried: string): boolean {
    const { secret, previousSecret } = this.secrets;
    if (previousSecret === undefined) return false;
    this.byNode.set(node, tried === secret ? previousSecret : secret);
    return true;
  }
}
