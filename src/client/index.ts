// The door of client/, and the entry of the package @basalt-db/client.
export type { CallOptions } from "./api";
export { Client } from "./client";
export type { ClientOptions } from "./client";
export type * from "./manager-calls";
export { BasaltError } from "./errors";
export type { Outcome } from "./errors";
export type { Fetch } from "./exchange";
export type * from "./manager";
export type * from "./queries";
export { saga } from "./saga";
export type { Recovery, Saga, SagaContext, SagaDefinition, SagaOptions, SagaState, SagaStep } from "./saga";
export type { SagaStatus } from "./saga-store";
