find_package(Boost 1.81 REQUIRED COMPONENTS json)
find_package(fmt REQUIRED)

kadenza_proto(kadenza_proto_enrolment COLD enrolment.proto)

# Who belongs to the cluster: all that the simulator needs of this folder.
kadenza_library(kadenza_distributed_membership COLD
  SOURCES document_membership.cpp membership.cpp
  LINK kadenza_distributed_cluster kadenza_distributed_identity kadenza_core)

kadenza_library(kadenza_distributed_enrolment COLD
  SOURCES admission.cpp cluster_change.cpp commands.cpp enrolment.cpp first_start.cpp invitation_text.cpp key_keeper.cpp
    join_dialer.cpp removal_risks.cpp standing.cpp
    web_certificates.cpp web_issuer.cpp web_sources.cpp
  LINK kadenza_proto_enrolment kadenza_distributed_membership kadenza_distributed_cluster kadenza_distributed_control kadenza_distributed_identity
       kadenza_distributed_connectivity kadenza_core Boost::json fmt::fmt)
