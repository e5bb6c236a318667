// The public interface of config/.
export { loadServerConfig, startWarnings } from "./server-config";
export type { ServerConfig } from "./server-config";
export { readAuthority, readOwnCertificate, readTlsFiles, validityEndsOf } from "./files/certificate-files";
export type { OwnCertificate, TlsCertificates, TlsFiles } from "./files/certificate-files";
export { rewriteConfigFile, tomlText } from "./files/file-rewrite";
export { badOption, unknownName } from "./parsing/sources";
export type { GivenValue } from "./parsing/sources";
export { loadOptions } from "./parsing/option-values";
export type { ConfigSources } from "./parsing/option-values";
export {
  archiveOptions,
  feedOptions,
  recoverOptions,
  restoreOptions,
  clientOptions,
  clusterOptions,
  jobOptions,
  promoteOptions,
  standbyOptions,
} from "./options/client-options";
export { localClusterOptions } from "./options/local-cluster-options";
export {
  accessKeyOptions,
  conversionOptions,
  resetOptions,
  tokenOptions,
  exportOptions,
  importOptions,
} from "./options/transfer-options";
export type { LeftOut } from "./options/transfer-options";
export { clusterSecretsOf, withoutLogins, withoutSecrets } from "./files/secrets";
export { RESET_FORMAT, resetFilesIn } from "./files/password-reset";
export type { ResetAnswer, ResetRequest } from "./files/password-reset";
export { nearest } from "./parsing/nearest-name";
export { defaultOf, environmentName, optionName, optional } from "./parsing/option-table";
export type { Option, OptionTable, ValuesOf } from "./parsing/option-table";
export {
  DEFAULT_ADMIN_PORT,
  DEFAULT_API_PORTS,
  DEFAULT_GRPC_PORT,
  serverOptions,
} from "./options/server-options";
export { fileKind } from "./parsing/option-kinds";
export type { PortSetting } from "./parsing/option-kinds";
export { mirrorUrlOf } from "./parsing/mirror-url";
export type { MirrorUrl } from "./parsing/mirror-url";
export { DEFAULT_METRICS_PORT, routerOptions } from "./options/router-options";
export type { RouterConfig } from "./options/router-options";
export { decodeText, utf8Of, wideEncodingOf } from "./parsing/file-text";
export {
  CANNOT_SYNC_FOLDER,
  makeFolder,
  namesIn,
  publishFile,
  replaceFile,
  syncFile,
  syncFolder,
} from "./files/durable-files";
export { OPTIONS_BY_REDIS_NAME, whyNoCounterpart } from "./options/redis-names";
export { RELEASE, VERSION } from "./package-version";
export { ioThreadsOf } from "./io-threads";
export { readCertificates } from "./files/client-certificates";
export type { CertificatePaths, Certificates } from "./files/client-certificates";
export { LOST_AND_FOUND, filesBelow } from "./files/folder-files";
