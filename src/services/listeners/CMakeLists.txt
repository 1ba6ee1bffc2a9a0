kadenza_proto(kadenza_proto_listeners listeners.proto)

kadenza_library(kadenza_services_listeners
  SOURCES
    annotation_cache.cpp annotation_parts.cpp annotations.cpp erased_accounts.cpp eraser.cpp fields.cpp foreign_documents.cpp
    last_known_store.cpp local_store.cpp now_playing.cpp parallel.cpp play_writer.cpp playlist_document.cpp playlist_index.cpp
    playlists.cpp radio.cpp playlist_sample.cpp resume.cpp shares.cpp song_table.cpp
    deleted_playlists.cpp entry_authors.cpp playlist_removals.cpp
    import_journal.cpp play_transfer.cpp smart_playlists.cpp smart_selection.cpp song_columns.cpp
  LINK kadenza_services_document kadenza_proto_listeners kadenza_core kadenza_rules_ingest kadenza_rules_smart fmt)
