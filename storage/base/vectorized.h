#pragma once

// Marks a function whose loops gain from 256-bit vectors. It is compiled twice, and the loader
// picks the copy that the processor can run. The sanitizers are not ready when the loader asks.
#if defined(__x86_64__) && (!defined(__clang__) || __clang_major__ >= 22) && \
    !defined(SKEP_SANITIZED)
#define SKEP_VECTORIZED __attribute__((target_clones("avx2", "default")))
#else
#define SKEP_VECTORIZED
#endif

// Clang cannot do that for a template. It also fails to link a copy that calls an inline
// constructor, such as that of an iterator.
#ifdef __clang__
#define SKEP_VECTORIZED_TEMPLATE
#else
#define SKEP_VECTORIZED_TEMPLATE SKEP_VECTORIZED
#endif
