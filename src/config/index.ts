// The public interface of config/.
export { loadServerConfig, startWarnings } from "./server-config";
export type { ServerConfig } from "./server-config";
export { readAuthority, readOwnCertificate, readTlsFiles } from "./certificate-files";
export type { OwnCertificate, TlsCertificates, TlsFiles } from "./certificate-files";
export { rewriteConfigFile, tomlText } from "./file-rewrite";
export { badOption, unknownName } from "./sources";
export type { GivenValue } from "./sources";
export { loadOptions } from "./option-values";
export type { ConfigSources } from "./option-values";
export {
  archiveOptions,
  feedOptions,
  restoreOptions,
  clientOptions,
  clusterOptions,
  jobOptions,
  promoteOptions,
  standbyOptions,
} from "./client-options";
export { localClusterOptions } from "./local-cluster-options";
export {
  accessKeyOptions,
  conversionOptions,
  resetOptions,
  tokenOptions,
  exportOptions,
  importOptions,
} from "./transfer-options";
export type { LeftOut } from "./transfer-options";
export { withoutLogins, withoutSecrets } from "./secrets";
export { RESET_FORMAT, resetFilesIn } from "./password-reset";
export type { ResetAnswer, ResetRequest } from "./password-reset";
export { nearest } from "./nearest-name";
export { defaultOf, environmentName, optionName, optional } from "./option-table";
export type { Option, OptionTable, ValuesOf } from "./option-table";
export { DEFAULT_ADMIN_PORT, DEFAULT_API_PORTS, DEFAULT_GRPC_PORT, serverOptions } from "./server-options";
export { fileKind } from "./option-kinds";
export type { PortSetting } from "./option-kinds";
export { mirrorUrlOf } from "./mirror-url";
export type { MirrorUrl } from "./mirror-url";
export { DEFAULT_METRICS_PORT, routerOptions } from "./router-options";
export type { RouterConfig } from "./router-options";
export { decodeText, utf8Of, wideEncodingOf } from "./file-text";
export { CANNOT_SYNC_FOLDER, namesIn, publishFile, replaceFile, syncFile, syncFolder } from "./durable-files";
export { OPTIONS_BY_REDIS_NAME, whyNoCounterpart } from "./redis-names";
export { packageVersion } from "./package-version";
export { ioThreadsOf } from "./io-threads";
