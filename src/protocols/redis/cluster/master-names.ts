// The names by which Sentinel clients know the master.
//
// Each application is configured with a name, and some clients ignore a message about any other name. So unless the
// operator has set a name, every name is accepted, and later messages are sent for each name that was asked for.
import type { ByteString } from "../../../base/primitives/index";
import type { LiveSettings } from "../../../database/facade/index";

const DEFAULT_NAME = "mymaster";
/** Further names are answered, but no messages are sent for them. */
const MAX_NAMES = 16;
const MAX_NAME_BYTES = 256;

export class MasterNames {
  private readonly settings: LiveSettings;
  private readonly asked = new Set<ByteString>([DEFAULT_NAME]);

  constructor(settings: LiveSettings) {
    this.settings = settings;
  }

  /** Whether the master has this name. */
  accepts(name: ByteString): boolean {
    const { sentinelMaster } = this.settings;
    if (sentinelMaster !== "") return name === sentinelMaster;
    if (this.asked.size < MAX_NAMES && name.length <= MAX_NAME_BYTES) this.asked.add(name);
    return true;
  }

  /** The name for clients that ask for a list. */
  get first(): ByteString {
    const { sentinelMaster } = this.settings;
    return sentinelMaster === "" ? DEFAULT_NAME : sentinelMaster;
  }

  /** The names in messages. */
  get all(): readonly ByteString[] {
    const { sentinelMaster } = this.settings;
    return sentinelMaster === "" ? [...this.asked] : [sentinelMaster];
  }
}
