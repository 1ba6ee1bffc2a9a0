// SPDX-License-Identifier: AGPL-3.0-or-later
#include "operations/folders/library_folders.hpp"

#include <string>
#include <utility>

#include <gtest/gtest.h>

#include "core/json_getters.hpp"
#include "unit/services/folders/folder_fixture.hpp"

namespace kadenza::operations {
namespace {

using core::json_items;
using core::json_number;
using core::json_text;

/// The commands of the control socket, on a scanned folder with two songs.
class FolderApi : public services::folders::FolderFixture {
 protected:
  FolderApi() {
    api_.add_commands(control_);
    write_album("Album", "Album");
    write("Drafts/idea.mp3", services::folders::Tune{99, "Idea"});
    boost::json::object params{{"path", music_.string()}};
    params["exclude"].emplace_array().emplace_back("Drafts");
    id_ = json_text(must(control_.call("folder.add", params)), "id");
    await_scan();
  }
  ~FolderApi() override { await(api_.stop()); }

  core::Result<boost::json::value> ask(const std::string& command, boost::json::object params = {}) {
    params.emplace("folder", id_);
    return await(control_.call("folder." + command, std::move(params)));
  }
  void await_scan() { finish_scan(*folders_.select(id_).value().front()); }

  services::folders::FolderService& folders_ = *service_;
  LibraryFolders api_{std::move(service_)};
  distributed::control::ControlServer control_{io_.get_executor()};
  std::string id_;
};

TEST_F(FolderApi, StatusShowsTheSettingsAndTheScan) {
  const auto shown = ask("status").value().at("folders").at(0);
  EXPECT_EQ(json_text(shown, "source"), "command");
  EXPECT_EQ(core::json_texts(shown, "exclude"), Names{"Drafts"});
  EXPECT_EQ(json_number(shown.at("scan"), "added"), 2U);
  EXPECT_EQ(await(api_.song_files()).size(), 2U);
}

TEST_F(FolderApi, FilesContinueAtTheCursor) {
  auto expected = ask("files").value().at("files").as_array();
  ASSERT_GE(expected.size(), 2U);
  expected.erase(expected.begin());
  const auto rest = ask("files", {{"cursor", "1"}}).value();
  EXPECT_EQ(rest.at("files").as_array(), expected);
  EXPECT_FALSE(rest.as_object().contains("next"));
}

TEST_F(FolderApi, ADryRunPrunesNothing) {
  erase("Album/01.mp3");
  ASSERT_TRUE(ask("scan"));
  await_scan();
  EXPECT_EQ(json_number(ask("prune", {{"dry_run", true}}).value(), "removed"), 1U);
  EXPECT_EQ(json_number(ask("prune").value(), "removed"), 1U);
  EXPECT_EQ(json_number(ask("prune").value(), "removed"), 0U);
}

TEST_F(FolderApi, ReadsARangeOfAListedFile) {
  const auto listing = ask("backup").value();
  ASSERT_EQ(json_items(listing, "files").size(), 2U);
  auto params = listing.at("files").at(0).as_object();
  params.insert({{"offset", 1}, {"length", 60}, {"raw", true}});
  EXPECT_EQ(json_text(ask("read", params).value(), "payload"), read("Album/01.mp3").substr(1, 60));
}

TEST_F(FolderApi, RefusesMalformedParameters) {
  for (const auto& refused : {ask("add", {{"path", 1}}), ask("erase", {{"path_base32", "!!"}}),
                              ask("read", {{"song", "x"}}), ask("backup", {{"at", true}})}) {
    ASSERT_FALSE(refused);
    EXPECT_EQ(refused.error().code, core::Errc::kInvalidArgument);
  }
}

}  // namespace
}  // namespace kadenza::operations
