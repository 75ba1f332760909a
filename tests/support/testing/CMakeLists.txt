add_library(skep_testing STATIC)
skep_sources(skep_testing PROFILE test EXCLUDE tsan_*.cc)
add_library(skep::testing ALIAS skep_testing)
target_include_directories(skep_testing PUBLIC "${CMAKE_SOURCE_DIR}")
target_link_libraries(skep_testing PUBLIC skep::storage GTest::gmock)

# The simulated disk, which the tests of the store use even in builds without the simulation. It is its own target, so
# that nobody else links SQLite.
add_library(skep_testing_sqlite STATIC)
skep_sources(skep_testing_sqlite PROFILE test SOURCES "${CMAKE_SOURCE_DIR}/tests/generated/sim/sim_disk*.cc"
             "${CMAKE_SOURCE_DIR}/tests/generated/sim/sim_vfs.cc")
add_library(skep::testing_sqlite ALIAS skep_testing_sqlite)
target_link_libraries(skep_testing_sqlite PUBLIC skep::testing SQLite::SQLite3 GTest::gtest)
