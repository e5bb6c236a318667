// The public interface of redis-conf/.
export { Conversion } from "./conversion";
export type { Remark } from "./conversion";
export { readRedisConf } from "./redis-conf";
