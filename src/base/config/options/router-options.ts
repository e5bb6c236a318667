// The options of `basalt router`.
import { addressKind, fileKind, integerKind, passwordKind, textKind } from "../parsing/option-kinds";
import type { OptionKind } from "../parsing/option-kinds";
import { option, optional, optionalPort, secretFileOption } from "../parsing/option-table";
import type { ValuesOf } from "../parsing/option-table";
import { DEFAULT_API_PORTS, serverOptions } from "./server-options";

export const DEFAULT_METRICS_PORT = 9090;

/** Each address becomes a URL. */
const routerPortsKind: OptionKind<readonly string[]> = {
  placeholder: "HOST:PORT,…",
  parse(text) {
    const urls = text
      .split(",")
      .map((part) => (/^https?:\/\//.test(part) ? part.replace(/\/$/, "") : `http://${part}`));
    const isValid = (url: string): boolean =>
      "value" in addressKind.parse(url.replace(/^\w+:\/\//, "")) && URL.canParse(url);
    return urls.every(isValid)
      ? { value: urls }
      : { expected: "router ports of nodes, such as host1:8080,https://host2:8080" };
  },
  show: (urls) => urls.join(","),
};

export const routerOptions = {
  cluster: option(
    routerPortsKind,
    [],
    "router ports of some nodes; the others are found through them",
    "none",
  ),
  catalogMirror: { ...serverOptions.catalogMirror, meaning: "find the nodes in this etcd or PostgreSQL" },
  catalogMirrorFile: serverOptions.catalogMirrorFile,
  user: option(
    textKind("NAME"),
    "default",
    "user with which the router reads the routes; it needs no rights",
  ),
  password: option(passwordKind, "", "that user's password"),
  passwordFile: secretFileOption("password"),
  host: serverOptions.host,
  routerPort: option(
    integerKind(0, 65_535, "PORT"),
    DEFAULT_API_PORTS.routerPort,
    "port for the router's HTTP API",
  ),
  routerMetricsPort: optionalPort(DEFAULT_METRICS_PORT, "port for Prometheus metrics, /health and /ready"),
  metricsTls: serverOptions.metricsTls,
  zone: { ...serverOptions.zone, meaning: "eventual reads prefer replicas in this zone" },
  poolSize: option(integerKind(1, 10_000), 64, "most connections to a node for each shard"),
  maxClients: option(integerKind(1, 1_000_000), 10_000, "most connections of clients"),
  apiTlsCert: optional(
    fileKind,
    "certificate that the router shows to its clients; with it, the port speaks only TLS",
  ),
  apiTlsKey: optional(fileKind, "private key of that certificate"),
  apiTlsCa: optional(fileKind, "authority whose certificates clients must show"),
  tlsCa: optional(fileKind, "authority that has issued the certificates of nodes at https:// addresses"),
  tlsCert: optional(fileKind, "certificate to show to these nodes"),
  tlsKey: optional(fileKind, "private key of that certificate"),
  certificateWarning: serverOptions.certificateWarning,
  logLevel: serverOptions.logLevel,
};

export type RouterConfig = ValuesOf<typeof routerOptions>;
