// Each group fills a new index for its own items. So no item may change groups meanwhile: it could miss both backfills.
import type { ByteString } from "../../../base/index";
import { notReady } from "../../../kv/index";
import type { NotReady, Page, Session } from "../../../kv/index";
import { DEFINITIONS, decodeTable } from "./rows/table-rows";

const PAGE = { maxRows: 1000, maxBytes: 1024 * 1024 } as const;

export function isBackfilling(session: Session): boolean | NotReady {
  for (let from: ByteString | undefined = DEFINITIONS.lower; from !== undefined;) {
    const page: Page | NotReady = session.scan(from, DEFINITIONS.upper, PAGE);
    if (page === notReady) return notReady;
    if (page.values.some((row) => decodeTable(row).indexes.some((index) => index.isBackfilling))) return true;
    from = page.next;
  }
  return false;
}
