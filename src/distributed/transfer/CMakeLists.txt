find_library(RSYNC_LIBRARY rsync REQUIRED)

kadenza_library(kadenza_distributed_transfer
  SOURCES basis.cpp delta.cpp uplink.cpp uplink_json.cpp
  LINK kadenza_services_catalogue kadenza_core_json ${RSYNC_LIBRARY})
