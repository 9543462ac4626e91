// Package growth tests how the work of a router grows with its load. Run it with make test-growth.
//
// A situation runs whole routers with n objects of one kind: callees, open calls, waiting calls, procedures, patterns,
// services or subscribers. Every operation runs in every situation, at n and at 10 n, on one router and across three.
// The work for one event must not grow. The work for n events may grow as n log n. A situation lists the events that
// cannot meet the first bound, with the reason and the packages that are concerned. These must meet the second.
//
// TestGrowthWithSize sends requests of a size and of ten times that size. Their work may grow in proportion.
//
// TestGrowthOfDeclarations fills each list and map of the CRDs, alone and in pairs, and applies the second bound to
// the work and the allocations of loading, compiling, serving, one scrape and one status. Run it with
// make test-growth-crds.
//
// Work is the number of times that each basic block of the router's packages runs. Go's coverage counters
// supply it, so the product has no counters for this, and new code is counted like old code. Each block is
// compared by itself, so a short loop is not hidden by the rest of the work. A failure names its lines.
//
// Loops in other modules and in the standard library are seen only if they call back into the router, as
// slices.IndexFunc and container/heap do. make test-growth GROWTH_ALSO=slices,maps counts in further packages,
// at the price of recompiling every package that imports them.
//
// A copy of memory runs no block, so the same bounds apply to the bytes that an operation allocates.
package growth
