find_library(RSYNC_LIBRARY rsync REQUIRED)

kadenza_library(kadenza_distributed_transfer
  SOURCES basis.cpp delta.cpp uplink.cpp
  LINK kadenza_services_catalogue kadenza_core ${RSYNC_LIBRARY})
