# The simulation as a library of its own: the program and the tests of its checks use it.
add_library(skep_sim_world STATIC)
skep_sources(skep_sim_world PROFILE test SOURCES *.cc */*.cc EXCLUDE main.cc sim_disk*.cc sim_vfs.cc *_test.cc)
target_link_libraries(skep_sim_world PUBLIC skep::testing_sqlite skep::client skep::server SQLite::SQLite3)

add_executable(skep_sim)
skep_sources(skep_sim PROFILE test SOURCES main.cc)
target_link_libraries(skep_sim PRIVATE skep_sim_world)
# The run of every build, in two halves for two cores.
foreach(shard 0 1)
  skep_suite(sim_${shard} COMMAND skep_sim --seeds 1-4 --minutes 20 --shard ${shard}/2 LABELS sim)
  skep_suite(sim_long_${shard} COMMAND skep_sim --seeds 5-300 --minutes 20 --shard ${shard}/2 LABELS "sim;slow" TIMEOUT 3600)
endforeach()

skep_test(sim_test SOURCES *_test.cc DEPS skep_sim_world LABELS "unit;sim")
