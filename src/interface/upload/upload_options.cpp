// SPDX-License-Identifier: AGPL-3.0-or-later
#include "interface/command_line.hpp"
#include "interface/i18n.hpp"

namespace kadenza::interface {

void CommandLine::add_upload() {
  upload = app.add_subcommand("upload", tr("Upload files and folders"));
  upload->footer(
      tr("Folders are searched recursively. Run the command again to resume an interrupted upload; files "
         "that are\nalready stored are skipped.\nExamples:\n  kadenza upload ~/Music\n  kadenza upload "
         "--artist \"Los Sabandeños\" --guess old-tapes\n  kadenza upload song.mp3 other.flac --json"));
  upload->add_option("PATH", upload_options.paths, tr("Files and folders"))->required();
  const auto tag = [this](const char* name, std::string& value, const char* help) {
    upload->add_option(name, value, help)->type_name(tr("TEXT"));
  };
  tag("--title", upload_options.title, tr("Title of the file, instead of its tag"));
  tag("--artist", upload_options.artist, tr("Artist of all files, instead of their tags"));
  tag("--album", upload_options.album, tr("Album of all files, instead of their tags"));
  upload->add_flag("--guess", upload_options.guess,
                   tr("Take a missing title or artist from file and folder names"));
  tag("--encoding", upload_options.encoding,
      tr("Encoding of tags that are not Unicode, such as windows-1251"));
  upload
      ->add_option("--exclude", upload_options.exclude,
                   tr("Skip the files and folders that match, such as Demos or '*.wav'; repeatable"))
      ->type_name("GLOB")
      ->allow_extra_args(false);
  upload->add_flag("--dry-run", upload_options.dry_run,
                   tr("Show the albums and warnings, but store nothing"));
  upload->add_flag("--update", upload_options.update,
                   tr("Apply changed tags, covers and lyrics to stored songs"));
  upload->add_flag("--restore", upload_options.restore, tr("Also upload songs that were removed"));
  upload->add_flag("--verify", upload_options.verify,
                   tr("Read unchanged files too and check their stored copies"));
  auto* jobs = upload->add_option("-j,--jobs", upload_options.jobs, tr("Number of parallel uploads"));
  jobs->type_name(tr("N"))->check(CLI::Range(1U, 64U))->capture_default_str();
  settings_.add(*upload, *jobs, "upload.jobs");
  upload->add_flag("--watch", upload_options.watch, tr("Keep running and upload new and changed files"));
  auto* settle =
      upload->add_option("--settle", upload_options.settle_seconds,
                         tr("With --watch: seconds that a file must be unchanged before it is sent"));
  settle->type_name(tr("N"))->check(CLI::Range(1U, 3600U))->capture_default_str();
  settings_.add(*upload, *settle, "upload.settle");
  add_unreplicated_flag(*upload);
  add_client_options(*upload);
}

}  // namespace kadenza::interface
