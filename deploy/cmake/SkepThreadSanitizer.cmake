# What a ThreadSanitizer build needs to work with the distribution's libraries, which are not instrumented.
#
# Under the sanitizer's macro, which Clang 14 lacks, protobuf's map fields grow by two members that the compiled library does
# not know.
add_compile_options(-U__SANITIZE_THREAD__)
# Without that macro, shared_ptr would read both its counts in one load, which the sanitizer reports as a race.
add_compile_definitions(_GLIBCXX_TSAN=1)
# Shows the sanitizer what Abseil's mutex synchronises: see tests/support/testing/tsan_sync.cc. Linked into every target that
# is defined after this.
add_library(skep_tsan_sync STATIC "${CMAKE_SOURCE_DIR}/tests/support/testing/tsan_sync.cc")
target_link_libraries(skep_tsan_sync PUBLIC absl::synchronization gRPC::grpc++)
# The linker also wraps references from shared libraries, and rejects those to a hidden symbol.
set_target_properties(skep_tsan_sync PROPERTIES CXX_VISIBILITY_PRESET default)
link_libraries("$<BUILD_INTERFACE:skep_tsan_sync>")
# The same for gRPC's callbacks, shared_ptr and C11 threads. These must be linked whole, and before any other library.
target_sources(skep_tsan_sync PRIVATE "${CMAKE_SOURCE_DIR}/tests/support/testing/tsan_grpc.cc"
                                      "${CMAKE_SOURCE_DIR}/tests/support/testing/tsan_shared_ptr.cc"
                                      "${CMAKE_SOURCE_DIR}/tests/support/testing/tsan_c11_threads.cc")
foreach(prefix thrd mtx cnd)
  add_link_options("LINKER:--export-dynamic-symbol=${prefix}_*")
endforeach()
add_link_options("LINKER:--push-state,--whole-archive,$<TARGET_FILE:skep_tsan_sync>,--pop-state")
set(mutex _ZN4absl7debian35Mutex)
set(notification 4absl7debian312Notification)
set(variable _ZN4absl7debian37CondVar)
foreach(symbol ${mutex}4LockEv ${mutex}6UnlockEv ${mutex}10ReaderLockEv ${mutex}12ReaderUnlockEv
        ${mutex}5AwaitERKNS0_9ConditionE ${mutex}16AwaitWithTimeoutERKNS0_9ConditionENS0_8DurationE
        ${variable}4WaitEPNS0_5MutexE ${variable}15WaitWithTimeoutEPNS0_5MutexENS0_8DurationE
        _ZN${notification}6NotifyEv _ZNK${notification}19WaitForNotificationEv
        _ZNK${notification}30WaitForNotificationWithTimeoutENS0_8DurationE)
  add_link_options("LINKER:--wrap=${symbol}")
endforeach()
