// The door of model/: text for numbers, values, states and errors.
export * from "./audit-texts";
export * from "./format";
export * from "./indexes";
export * from "./items";
export * from "./key-tree";
export * from "./pieces";
export * from "./readable";
export * from "./redis-types";
export * from "./restoring";
export * from "./states";
export * from "./traffic-points";
export * from "./values";
export type { RedisTypes } from "./redis-types";
