find_package(fmt REQUIRED)

# How a copy of a song is read and checked: all that replication needs of this folder.
kadenza_library(kadenza_services_copies HOT
  SOURCES image_type.cpp local_audio_stream.cpp verified_chunks.cpp whole_copy.cpp
  LINK kadenza_core kadenza_services_blobs)

kadenza_library(kadenza_services_scrub COLD
  SOURCES scrub/scrub.cpp scrub/scrub_state.cpp
  LINK kadenza_core)

kadenza_library(kadenza_services_editing COLD
  SOURCES editing/artist_picture.cpp editing/editing.cpp editing/editions.cpp editing/editor.cpp editing/filed_upload.cpp editing/reference_editing.cpp
          editing/received_file.cpp editing/upload_plan.cpp
          editing/conflicts.cpp editing/joined_rows.cpp editing/maintenance.cpp editing/matching.cpp copy_count.cpp
          health_check.cpp holds/alternates.cpp holds/expiry.cpp holds/folder_holds.cpp holds/held_copy_counter.cpp
          holds/expiry_guard.cpp holds/library_trash.cpp
  LINK kadenza_core kadenza_rules_ingest kadenza_services_catalogue kadenza_services_copies kadenza_services_formats)

kadenza_library(kadenza_services_library
  SOURCES amendment_sidecars.cpp analyser.cpp blob_references.cpp commit_gate.cpp
          local_library.cpp local_references.cpp local_rows.cpp local_search.cpp
          local_song_store.cpp local_upload.cpp record_sidecars.cpp record_writer.cpp short_calls.cpp
          recovery/database_file.cpp recovery/orphans.cpp recovery/recovery.cpp
          analysis/analysis_cache.cpp analysis/derived_database.cpp analysis/recording_key.cpp analysis/seek_table_store.cpp analysis/sound_store.cpp
          scrub/local_scrub.cpp
  LINK kadenza_core kadenza_services_blobs kadenza_services_catalogue kadenza_services_copies kadenza_services_documents kadenza_services_media
       kadenza_services_editing kadenza_services_scrub kadenza_services_search kadenza_proto_sidecar)
