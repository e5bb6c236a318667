// The Redis version whose commands, replies and error texts Basalt implements. Clients decide by it which commands they
// use. So this is the last version of which Basalt has everything, although it has some commands of Redis 8.
export const REDIS_VERSION = "7.4.0";
