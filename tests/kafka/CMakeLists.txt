skep_python_tests(kafka PATH tests/remote build/deps/python INTEROP debezium)
skep_python_test(kafka_broker interop AGAIN test_messages test_offsets ENVIRONMENT SKEP_TEST_REAL_SERVERS=1)
