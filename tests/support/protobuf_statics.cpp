// SPDX-License-Identifier: AGPL-3.0-or-later
#include <google/protobuf/unknown_field_set.h>

namespace {

/// Debian's libprotobuf is not instrumented, so the thread sanitizer misses the guard of this function-local
/// static. It is created before any thread starts, because a suppression does not match once the sanitizer
/// has dropped the stack of the first use.
[[gnu::constructor]] void create_protobuf_statics() {
  google::protobuf::UnknownFieldSet::default_instance();
}

}  // namespace
