# Makes the shell and the compiler find the packages that scripts/setup has unpacked without root. Source it with $root set.
# shellcheck shell=bash
unpacked=${root:?}/build/system

if [[ -d $unpacked/programs && :$PATH: != *":$unpacked/programs:"* ]]; then PATH=$PATH:$unpacked/programs; fi

if [[ -d $unpacked/usr/include && ${LD_RUN_PATH:-} != "$unpacked"/* ]]; then
  export CPLUS_INCLUDE_PATH=$unpacked/usr/include:$unpacked/usr/include/$HOSTTYPE-linux-gnu${CPLUS_INCLUDE_PATH:+:$CPLUS_INCLUDE_PATH}
  export LD_RUN_PATH=$unpacked/usr/lib:$unpacked/usr/lib/$HOSTTYPE-linux-gnu:$unpacked/lib/$HOSTTYPE-linux-gnu
  export LIBRARY_PATH=$LD_RUN_PATH${LIBRARY_PATH:+:$LIBRARY_PATH}
  # The linker then writes an RPATH. Unlike a RUNPATH, that also holds for the libraries that RocksDB needs.
  export LDFLAGS="-Wl,--disable-new-dtags ${LDFLAGS:-}"
fi

# node-gyp asks Python for its real path, and so passes by the script in programs/.
find_unpacked_python() {
  [[ ! -e $unpacked/programs/python3 ]] ||
    export LD_LIBRARY_PATH=$unpacked/usr/lib/$HOSTTYPE-linux-gnu:$unpacked/lib/$HOSTTYPE-linux-gnu${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}
}
