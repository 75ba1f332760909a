#pragma once

// Marks a function whose loops gain from 256-bit vectors. It is compiled twice, and the loader
// picks the copy that the processor can run. The sanitizers are not ready when the loader asks.
#if defined(__x86_64__) && !defined(__clang__) && !defined(SKEP_SANITIZED)
#define SKEP_VECTORIZED __attribute__((target_clones("avx2", "default")))
#else
#define SKEP_VECTORIZED
#endif
