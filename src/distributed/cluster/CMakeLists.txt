kadenza_proto(kadenza_proto_cluster cluster.proto)

kadenza_library(kadenza_distributed_cluster
  SOURCES account_entries.cpp cluster_accounts.cpp document.cpp document_book.cpp document_ledger.cpp exchange.cpp joined_accounts.cpp login_names.cpp operators.cpp peer_monitor.cpp quorum_change.cpp settings.cpp state.cpp warnings.cpp
  LINK kadenza_services_crdt kadenza_distributed_kademlia kadenza_proto_cluster kadenza_services_accounts
    kadenza_core fmt)
