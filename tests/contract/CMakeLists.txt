add_library(kadenza_contract OBJECT music_library_contract.cpp)
target_include_directories(kadenza_contract PUBLIC ${CMAKE_SOURCE_DIR}/tests)
target_link_libraries(kadenza_contract PUBLIC kadenza_core GTest::gtest)
kadenza_use_tier(kadenza_contract test)
