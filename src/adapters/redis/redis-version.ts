// The Redis version whose commands, replies and error texts Basalt implements. Clients decide by it which commands they
// use.
export const REDIS_VERSION = "7.2.0";
