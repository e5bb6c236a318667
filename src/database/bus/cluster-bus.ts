// Carries messages between the databases of a cluster: published messages, keyspace events, and changes that all nodes share.
//
// The server implements this interface over the network. It passes messages that arrive to `Database.receive`.

export interface ClusterBus {
  /**
   * Sends a message to every other member to which there is a connection. Messages to one member arrive in order. Some
   * may be lost, when a connection breaks or its queue is full. Returns the number of members to which it was lost now.
   */
  broadcast(message: Buffer): number;
  /** Sends a message to one member, in order with the broadcasts. Returns false if it was lost now. */
  tell(node: number, message: Buffer): boolean;
  /** The members to which there is a connection. */
  readonly connectedNodes: readonly number[];
}
