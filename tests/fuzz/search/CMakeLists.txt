pkg_check_modules(ICU_I18N REQUIRED IMPORTED_TARGET icu-i18n)

# Single sources, so that the fuzzers' build needs no index.
set(sources decades.cpp edit_walk.cpp lyrics/passage.cpp query.cpp query_plan.cpp respacing.cpp synonyms.cpp text.cpp
  transliteration.cpp vocabulary.cpp)
list(TRANSFORM sources PREPEND ${CMAKE_SOURCE_DIR}/src/services/search/)
kadenza_fuzzer(search_text_fuzz SOURCES search_text_fuzz.cpp ${sources} LINK kadenza_core PkgConfig::ICU_I18N)
