// The door of adapters/http/: the router's and the manager's API.
export { managerServer } from "./manager/manager-server";
export { routerServer } from "./router/router-server";
export * from "./server/index";
