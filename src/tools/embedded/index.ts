// The door of embedded/. entry.js loads it for the program, and cli/ takes the types of the messages.
export { startCluster } from "./cluster";
export type { Answer, Call, NodeCalls, StartRequest, StartedNode } from "./messages";
export { start } from "./single-node";
