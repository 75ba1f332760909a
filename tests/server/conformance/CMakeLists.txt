skep_test(txn_conformance_test DEPS skep::server LABELS conformance)
