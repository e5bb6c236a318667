// What the router and the manager share.
export { Call } from "./call";
export type { HttpLogin } from "./call";
export { HttpError, badRequest, conflict, forbidden, notFound, outcomeUnknown } from "./http-error";
export { tooLarge, tooManyRequests, unavailable } from "./http-error";
export { HttpServer, errorOfLogin } from "./http-server";
export type { HttpServerOptions } from "./http-server";
export { callbackRoute, probeRoute, route } from "./route";
export { LOGIN, loginRoute } from "./login-route";
export type { Route } from "./route";
export { exactly, oneOf, orNull } from "./schemas";
