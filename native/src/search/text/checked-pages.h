// Gives each page of an SQLite file a checksum. Reading a damaged page fails with SQLITE_IOERR_DATA.
//
// The last four bytes of a page are the CRC32C of the others, which begins with the page's number. So a page at a wrong place is
// damaged, too. SQLite checks its write-ahead log itself, when it opens the file.
#pragma once

#include <cstdint>

namespace basalt::search {

constexpr int kPageBytes = 4096;
/** A new file must reserve these in each page. */
constexpr int kPageChecksumBytes = 4;

/** The name of the VFS. Safe on every thread. */
const char* CheckedPagesVfs();

/** While this is on, a read of the calling thread that would wait for the disk, or that fails, gives SQLITE_INTERRUPT. That ends no transaction. */
void AvoidDisk(bool is_on);
/** All that the calling thread has read in that way. */
uint64_t BytesReadAvoidingDisk();

}  // namespace basalt::search
