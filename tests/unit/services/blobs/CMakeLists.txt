kadenza_test(blobs_test SANITIZED
  SOURCES blob_store_test.cpp crash_test.cpp disk_test.cpp reference_store_test.cpp space_test.cpp
  LINK kadenza_services_blobs fmt)
