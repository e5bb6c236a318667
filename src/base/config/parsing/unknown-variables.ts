// Finds variables that begin with BASALT_ but set nothing. They are no error, because other programs may share the environment.
import { clientOptions, standbyOptions } from "../options/client-options";
import { localClusterOptions } from "../options/local-cluster-options";
import { nearest } from "./nearest-name";
import { environmentName } from "./option-table";
import { routerOptions } from "../options/router-options";
import { serverOptions } from "../options/server-options";
import { isServiceLink } from "./sources";
import { importOptions } from "../options/transfer-options";

const PREFIX = "BASALT_";
/** Kubernetes and Docker set these for a service whose name begins with "basalt". */
const OF_PLATFORMS = /_SERVICE_(HOST|PORT)(_|$)|_PORT_\d+_(TCP|UDP|SCTP)(_|$)|^BASALT_(NAME$|ENV_)/;
/** The scripts and the tests read these. */
const OF_TOOLS = /^BASALT_((CONFIG|ALLOCATOR|COMMAND|INSTALL|NODE_HEADERS|SEED)$|TEST_|LONG_)/;
/** Commands read it, but whoever sets it for a server expects it to protect that server. */
const MISLEADING = "BASALT_PASSWORD";

/** One warning for each such variable. None shows the value, which may be a password. */
export function unknownVariables(environment: NodeJS.ProcessEnv): string[] {
  const ofServer = Object.keys(serverOptions).map(environmentName);
  const ofOthers = Object.keys({
    ...clientOptions,
    ...localClusterOptions,
    ...importOptions,
    ...routerOptions,
    ...standbyOptions,
  })
    .map(environmentName)
    .filter((name) => name !== MISLEADING);
  const guesses = ofServer.map((name) => name.slice(PREFIX.length));
  return Object.entries(environment).flatMap(([name, text = ""]) => {
    if (!name.toUpperCase().startsWith(PREFIX) || text === "" || isServiceLink(name, text)) return [];
    if (ofServer.includes(name) || ofOthers.includes(name) || OF_PLATFORMS.test(name) || OF_TOOLS.test(name))
      return [];
    const guess = nearest(name.slice(PREFIX.length).toUpperCase(), guesses);
    const hint = guess === undefined ? "see serve --help" : `did you mean ${PREFIX}${guess}?`;
    return [`the variable ${name} is ignored, because it is no option: ${hint}`];
  });
}
