add_subdirectory(importing)
add_subdirectory(ingest)
add_subdirectory(smart)
