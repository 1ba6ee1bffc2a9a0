kadenza_fuzzer(radio_sound_vectors_fuzz
  SOURCES radio_sound_vectors_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/services/radio/sound_space.cpp LINK kadenza_core)
kadenza_fuzzer(radio_tags_fuzz
  SOURCES radio_tags_fuzz.cpp ${CMAKE_SOURCE_DIR}/src/services/radio/similarity.cpp LINK kadenza_core fmt)
