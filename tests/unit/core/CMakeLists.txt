kadenza_test(core_test SANITIZED
  SOURCES base32_test.cpp error_test.cpp file_system_test.cpp identity_test.cpp lru_cache_test.cpp message_test.cpp parse_time_test.cpp path_tags_test.cpp
          quota_test.cpp seek_table_test.cpp sha256_test.cpp song_test.cpp source_test.cpp
          address_range_test.cpp backoff_test.cpp json_getters_test.cpp message_ids_test.cpp percent_encoding_test.cpp private_address_test.cpp text_test.cpp
  THREADED await_on_test.cpp background_test.cpp spawn_test.cpp
  LINK kadenza_core kadenza_core_json fmt)
