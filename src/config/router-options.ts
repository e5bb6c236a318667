// The options of `basalt router`.
import { addressKind, integerKind, passwordKind, portKind, textKind } from "./option-kinds";
import type { OptionKind, PortSetting } from "./option-kinds";
import { option, secretFileOption } from "./option-table";
import type { Option, ValuesOf } from "./option-table";
import { DEFAULT_ROUTER_PORT, serverOptions } from "./server-options";

export const DEFAULT_METRICS_PORT = 9090;

/** Each address becomes a URL. */
const routerPortsKind: OptionKind<readonly string[]> = {
  placeholder: "HOST:PORT,…",
  takesNumber: false,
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

function given<T>(kind: OptionKind<T>, value: T, meaning: string): Option<T> {
  return option<T>({ kind, default: { value }, meaning, owner: "http" });
}

function file(meaning: string): Option<string | undefined> {
  return given<string | undefined>(textKind("FILE"), undefined, meaning);
}

export const routerOptions = {
  cluster: {
    ...given(routerPortsKind, [], "router ports of some nodes; the others are found through them"),
    shownDefault: "none",
  },
  catalogMirror: { ...serverOptions.catalogMirror, meaning: "find the nodes in this etcd or PostgreSQL" },
  catalogMirrorFile: serverOptions.catalogMirrorFile,
  user: given(textKind("NAME"), "default", "user with which the router reads the routes; it needs no rights"),
  password: given(passwordKind, "", "that user's password"),
  passwordFile: secretFileOption("password", "http"),
  host: serverOptions.host,
  routerPort: given(integerKind(0, 65_535, "PORT"), DEFAULT_ROUTER_PORT, "port for the router's HTTP API"),
  routerMetricsPort: {
    ...given<PortSetting | undefined>(portKind, undefined, "port for Prometheus metrics, /health and /ready"),
    shownDefault: `${DEFAULT_METRICS_PORT}, if it is free`,
  },
  metricsTls: serverOptions.metricsTls,
  zone: { ...serverOptions.zone, meaning: "eventual reads prefer replicas in this zone" },
  poolSize: given(integerKind(1, 10_000), 64, "most connections to a node for each shard"),
  maxClients: given(integerKind(1, 1_000_000), 10_000, "most connections of clients"),
  apiTlsCert: file("certificate that the router shows to its clients; with it, the port speaks only TLS"),
  apiTlsKey: file("private key of that certificate"),
  apiTlsCa: file("authority whose certificates clients must show"),
  tlsCa: file("authority that has issued the certificates of nodes at https:// addresses"),
  tlsCert: file("certificate to show to these nodes"),
  tlsKey: file("private key of that certificate"),
  logLevel: serverOptions.logLevel,
};

export type RouterConfig = ValuesOf<typeof routerOptions>;
