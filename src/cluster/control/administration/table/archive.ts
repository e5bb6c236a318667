// The operations behind `basalt archive`, for the leader of group 1.
import { SETTING, STATUS } from "../../archive/archive-administration";
import { route } from "../manager/route";
import { Message, NOTHING, repeated } from "../message";
import { operation, service } from "../operation";

export const ARCHIVE = service("archive.proto", "basalt.archive.v1.Archive", {
  /** It makes the nodes send all data to any place, so no role may call it. The `notes` of its answer warn about the store. */
  startArchive: operation({
    input: SETTING,
    output: STATUS,
    audit: ({ target }) => ["archive.start", target],
    run: ({ archive }, request) => archive.start(request),
  }),
  /** The files stay. */
  stopArchive: operation({
    input: NOTHING,
    output: STATUS,
    audit: () => ["archive.stop"],
    run: ({ archive }) => archive.stop(),
  }),
  archiveStatus: operation({
    input: NOTHING,
    output: STATUS,
    right: "view",
    routes: [
      route("GET /archive", "Continuous backup, and the moments that it can restore", { name: "getArchive" }),
    ],
    run: ({ archive }) => archive.status(),
  }),
  /** For `basalt archive verify`. The window gives up the moments of these files, and their shards get new bases if they need them. */
  noteArchiveDamage: operation({
    input: new Message("DamagedFiles", { files: repeated(1, "string", "Such as shard-1/bases/NAME.") }),
    output: STATUS,
    audit: () => ["archive.note_damage"],
    run: ({ archive }, request) => archive.noteDamage(request),
  }),
});
