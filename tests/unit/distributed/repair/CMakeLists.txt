kadenza_test(repair_test SANITIZED TIMEOUT 900
             SOURCES comparison_test.cpp damaged_disk_test.cpp duties_test.cpp hand_over_test.cpp held_copies_test.cpp
                     pace_test.cpp promises_test.cpp song_repair_test.cpp
             LINK kadenza_distributed_repair kadenza_sim_stores)
