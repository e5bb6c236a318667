// What the benchmarks of the HTTP APIs share.
export { courseOptions, runCourse } from "./course";
export { CONNECTIONS, QUIET_WINDOW_MS, acceptsConnections, bareServer, runHttpLoad } from "./http-load";
