skep_test(proto_wire_test DEPS skep::server)
