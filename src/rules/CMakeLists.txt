add_subdirectory(importing)
add_subdirectory(ingest)
add_subdirectory(scanning)
add_subdirectory(smart)
