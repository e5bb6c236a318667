// The public interface of protocols/listeners/.
export { ApiPort, whyTaken } from "./api-port";
export type { ApiProtocol, PortLogin } from "./api-port";
export { fitsInto } from "./held-limit";
export type { HeldLimit } from "./held-limit";
export { HTTP_LIMITS, HttpConnections, closeIfStranger } from "./http-connections";
export type { HttpConnection, HttpLimits } from "./http-connections";
export { TurnEndReplies, rawReply, sendUncached } from "./http-replies";
export { runningBasaltOn } from "./running-basalt";
export { STRANGER_LIMITS } from "./strangers";
export { listenOnPath } from "./unix-socket";
