# Builds two addons from the same objects: `basalt`, and `basalt_test` with the fault file system. `node-gyp build basalt`
# builds only the first. `basalt_search` is a third addon, which only a node with a search index loads.
# The C++ tests link the two libraries, too (test/Makefile). Nothing is downloaded: README.md says
# where Node's headers come from.
{
  'target_defaults': {
    'include_dirs': ['<!(node -p "require(\'node-addon-api\').include_dir")', 'src'],
    'defines': ['NAPI_VERSION=8', 'NAPI_DISABLE_CPP_EXCEPTIONS', 'NODE_ADDON_API_DISABLE_DEPRECATED'],
    'cflags': ['-Wall', '-Wextra', '-Wno-unused-parameter', '-fvisibility=hidden', '-fPIC'],
    # RocksDB's headers need exceptions from 10.2. Node's defaults would override that, and the standard.
    'cflags_cc': ['-std=c++23', '-fexceptions', '-fno-rtti'],
    'cflags_cc!': ['-std=gnu++17', '-std=gnu++20', '-fno-exceptions'],
    'ldflags': [
      # The exit handler must stay mapped after the last environment has unloaded the addon (src/addon/open-engines.cc).
      '-Wl,-z,nodelete',
      # Only Node calls the entry point, so the linker would not take it from the library.
      '-Wl,--undefined=napi_register_module_v1',
    ],
    'target_conditions': [
      ['_target_name != "basalt_search"', {'libraries': ['-lrocksdb', '-llua5.1', '-llua5.1-cjson', '-llua5.1-bitop']}],
    ],
  },
  'targets': [
    {
      'target_name': 'basalt_common',
      'type': 'static_library',
      'sources': ['<!@(./list-units $(ls -d src/*/ | grep -v -e src/faults/ -e src/search/))'],
    },
    {
      'target_name': 'basalt_faults',
      'type': 'static_library',
      'sources': ['<!@(./list-units src/faults/)'],
    },
    {
      'target_name': 'basalt',
      'dependencies': ['basalt_common'],
      'sources': ['src/addon/engine-object-without-faults.cc'],
    },
    {
      'target_name': 'basalt_test',
      'dependencies': ['basalt_common', 'basalt_faults'],
      'sources': ['src/addon/engine-object-faults.cc'],
    },
    {
      'target_name': 'basalt_search',
      'sources': ['<!@(./list-units src/search/)', 'src/base/crc32c.cc'],
      'cflags': ['-isystem', '../../node_modules/usearch/include'],
      'libraries': ['-lsqlite3', '-lstemmer'],
    },
  ],
}
