// SPDX-License-Identifier: AGPL-3.0-or-later
#include "services/listeners/local_store.hpp"

#include <utility>

#include "services/documents/codec.hpp"
#include "services/documents/edit.hpp"

namespace kadenza::services::listeners {

using core::Result;
using core::Task;

Task<Result<Store::Read>> LocalStore::read(std::string name, core::Deadline /*deadline*/) {
  KADENZA_CO_TRY(const auto state, co_await documents_.find(documents::document_id(name)));
  Read read;
  if (state) {
    KADENZA_CO_TRY(read.document, documents::decode(*state));
  }
  co_return read;
}

Task<Result<Document>> LocalStore::edit(std::string name, Change change, core::Deadline /*deadline*/) {
  using State = documents::DocumentStore::State;
  Document document;
  documents::DocumentStore::Change update = [&](const State& before) -> Result<State> {
    if (before) {
      KADENZA_TRY(document, documents::decode(*before));
    }
    if (document.removed)
      return core::fail(core::Errc::kNotFound, core::message("document_removed", "the document was removed"));
    KADENZA_TRY_VOID(documents::apply_edit(document, change, writer_, clock_.wall_now()));
    return State(documents::encode(document));
  };
  KADENZA_CO_TRY_VOID(co_await documents_.update(documents::document_id(name), std::move(update)));
  co_return document;
}

}  // namespace kadenza::services::listeners
