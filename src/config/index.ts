// The public interface of config/.
export { loadServerConfig, serverConfigWith, startWarnings } from "./server-config";
export type { ConfigSources, ServerConfig } from "./server-config";
export { readAuthority, readOwnCertificate, readTlsFiles } from "./certificate-files";
export type { OwnCertificate, TlsFiles, TlsPaths } from "./certificate-files";
export { rewriteConfigFile, tomlText } from "./file-rewrite";
export type { FileChange } from "./file-rewrite";
export { defaultOf, optionsHelp, serverOptionsHelp } from "./help-text";
export { loadOptions } from "./option-values";
export { clientOptions, clusterOptions, jobOptions } from "./client-options";
export { localClusterOptions } from "./local-cluster-options";
export {
  accessKeyOptions,
  conversionOptions,
  resetOptions,
  tokenOptions,
  exportOptions,
  importOptions,
} from "./transfer-options";
export { withoutLogins, withoutSecrets } from "./secrets";
export { RESET_FORMAT, resetFilesIn } from "./password-reset";
export type { ResetAnswer, ResetRequest } from "./password-reset";
export { nearest } from "./nearest-name";
export { environmentName, optionName } from "./option-table";
export type { Option, OptionOwner, OptionTable, ValuesOf } from "./option-table";
export {
  DEFAULT_DYNAMODB_PORT,
  DEFAULT_KV_PORT,
  DEFAULT_MANAGER_METRICS_PORT,
  DEFAULT_MANAGER_PORT,
  DEFAULT_ROUTER_PORT,
  serverOptions,
} from "./server-options";
export type { LogLevel } from "./server-options";
export type { PortSetting } from "./option-kinds";
export { mirrorUrlOf } from "./mirror-url";
export type { MirrorUrl } from "./mirror-url";
export { DEFAULT_METRICS_PORT, routerOptions } from "./router-options";
export type { RouterConfig } from "./router-options";
export { decodeText, utf8Of, wideEncodingOf } from "./file-text";
export { publishFile, replaceFile, syncFile, syncFolder } from "./durable-files";
export { OPTIONS_BY_REDIS_NAME, whyNoCounterpart } from "./redis-names";
export { ioThreadsOf } from "./io-threads";
