// The door of protocols/http/: the router's and the manager's API.
export { managerMetricsServer, managerServer } from "./manager/manager-server";
export type { RouterBackend } from "./router/backend";
export { DEFAULT_TIMEOUT_MS } from "./router/calls";
export { ROUTER_TITLE, routerRoutes } from "./router/router-server";
export type { Routes } from "./router/routes";
export { HttpServer, loginRoute } from "./server/index";
export { badRequest, conflict, forbidden, notFound, outcomeUnknown } from "./server/index";
export { tooLarge, tooManyRequests, unavailable } from "./server/index";
export type { HttpError, Route } from "./server/index";
export type { RouterProxy } from "./proxy/proxy";
export type { ProxyLogin } from "./proxy/proxy-login";

/** A node never loads this code, nor its HTTP client. */
export const loadProxy = () => import("./proxy/proxy.js");
