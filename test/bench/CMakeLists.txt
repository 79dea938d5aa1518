# The load generator of the benchmark; test/bench/proxy builds it when it needs it. CLI11 is
# headers only and not looked for here, so that nobody needs it who does not run the benchmark.
add_executable(drover-bench-load EXCLUDE_FROM_ALL load.cc connection.cc)
target_include_directories(drover-bench-load SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-bench-load PRIVATE drover-flags)

# The choice of a node; test/bench/placement builds and runs it.
add_executable(drover-bench-placement EXCLUDE_FROM_ALL placement.cc)
target_link_libraries(drover-bench-placement PRIVATE drover-core)

# A change among many routes; test/bench/balance builds and runs it.
add_executable(drover-bench-balance EXCLUDE_FROM_ALL balance.cc)
target_link_libraries(drover-bench-balance PRIVATE drover-network)

# Route changes under open WebSockets; test/bench/balance builds and runs it.
add_executable(drover-bench-balance-connections EXCLUDE_FROM_ALL balance_connections.cc)
target_link_libraries(drover-bench-balance-connections PRIVATE drover-network)

# What is next for each service; test/bench/services builds and runs it.
add_executable(drover-bench-services EXCLUDE_FROM_ALL services.cc)
target_include_directories(drover-bench-services SYSTEM PRIVATE ${RapidJSON_INCLUDE_DIRS})
target_link_libraries(drover-bench-services PRIVATE drover-workloads)

# The memory of many names; test/bench/dns builds and runs it.
add_executable(drover-bench-names EXCLUDE_FROM_ALL names.cc)
target_link_libraries(drover-bench-names PRIVATE drover-network)

# Memory and disk use while objects are created and erased; docs/benchmarks.md has the command.
add_executable(drover-bench-tombstones EXCLUDE_FROM_ALL tombstones.cc)
target_link_libraries(drover-bench-tombstones PRIVATE drover-core)

# test/bench/scale preloads it into each droverd.
add_library(drover-bench-clock MODULE EXCLUDE_FROM_ALL slow_clock.cc)
target_link_libraries(drover-bench-clock PRIVATE drover-flags ${CMAKE_DL_LIBS})

# The update of network policy among many containers; test/bench/policy builds and runs it.
add_executable(drover-bench-policy EXCLUDE_FROM_ALL policy.cc)
target_link_libraries(drover-bench-policy PRIVATE drover-network)
