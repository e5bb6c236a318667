# Builds the C++ tests of everything except the addon. Called by ./run.
#
# The plain tests link the libraries that scripts/build-native has built for the addon. SANITIZE=1 compiles the sources
# again, with the sanitizers for addresses and undefined behaviour. RACES=1 builds only the I/O threads' tests, with
# ThreadSanitizer: it cannot see the atomics inside Debian's RocksDB.
#
# Objects go to $(OUT), which is relative, so that the checkout's path may contain spaces.
ROOT := $(abspath ../..)
OUT ?= ../../build/native-test/plain
ADDON_BUILD ?= ../build
CXX ?= g++
FLAGS := -std=c++23 -Wall -Wextra -Werror -fno-rtti -MMD -MP -I../src -I.
SOURCES := $(wildcard *.cc harness/*.cc)
ifdef SANITIZE
FLAGS += -O1 -g1 -D_FILE_OFFSET_BITS=64 -fsanitize=address,undefined,float-cast-overflow -fno-sanitize-recover=all -fno-omit-frame-pointer
SOURCES += $(filter-out ../src/addon/% ../src/search/%,$(wildcard ../src/*/*.cc))
else ifdef RACES
FLAGS += -O1 -g1 -fsanitize=thread
SOURCES := io-threads-test.cc harness/harness.cc harness/socket-clients.cc $(wildcard ../src/sockets/*.cc)
else
LIBRARIES := $(addprefix $(ADDON_BUILD)/Release/obj.target/,basalt_faults.a basalt_common.a)
endif

OBJECTS := $(patsubst %.cc,$(OUT)/%.o,$(notdir $(SOURCES)))
VPATH := $(sort $(dir $(SOURCES)))

$(OUT)/core-tests: $(OBJECTS) $(LIBRARIES)
	$(CXX) $(FLAGS) $(LDFLAGS) -o $@ $^ -lrocksdb -llua5.1 -llua5.1-cjson -llua5.1-bitop -lpthread

$(OUT)/library-headers.h.gch: harness/library-headers.h Makefile
	@mkdir -p $(OUT)
	cp $< $(OUT)
	$(CXX) $(FLAGS) -o $@ $<

$(OUT)/%.o: %.cc $(OUT)/library-headers.h.gch
	$(CXX) $(FLAGS) -include $(OUT)/library-headers.h $(if $(filter ../src/%,$<),,-DBASALT_VECTORS='"$(ROOT)/test/vectors"') -c -o $@ $<

-include $(OBJECTS:.o=.d)
