add_subdirectory(catalogue)
add_subdirectory(cluster)
add_subdirectory(connectivity)
add_subdirectory(control)
add_subdirectory(documents)
add_subdirectory(domain)
add_subdirectory(enrolment)
add_subdirectory(identity)
add_subdirectory(kademlia)
add_subdirectory(placement)
add_subdirectory(repair)
add_subdirectory(replication)
add_subdirectory(rpc)
add_subdirectory(search)
add_subdirectory(streaming)
add_subdirectory(transfer)

kadenza_test(distributed_test
  SOURCES copy_count_test.cpp member_book_test.cpp network_view_test.cpp replicated_formats_test.cpp
  LINK kadenza_distributed kadenza_distributed_connectivity kadenza_distributed_domain kadenza_services_file_lists
       kadenza_services_listeners)
target_include_directories(distributed_test PRIVATE ${CMAKE_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/tests)

kadenza_test(distributed_library_test
  SOURCES distributed_library_test.cpp
  LINK kadenza_distributed kadenza_services_library kadenza_contract)
target_compile_definitions(distributed_library_test PRIVATE KADENZA_MEDIA="$<TARGET_FILE:kadenza-media>")
add_dependencies(distributed_library_test kadenza-media)
