kadenza_proto(kadenza_proto_node COLD node.proto)
