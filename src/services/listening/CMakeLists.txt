kadenza_proto(kadenza_proto_listening COLD listening.proto)

kadenza_library(kadenza_services_listening COLD
  SOURCES commands.cpp polls.cpp queue_editor.cpp session_document.cpp sessions.cpp watched_documents.cpp
  LINK kadenza_services_listeners kadenza_services_notices kadenza_proto_listening kadenza_core fmt)
