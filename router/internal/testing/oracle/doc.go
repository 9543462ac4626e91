// Package oracle tests that three replicas answer as one does.
//
// A seed generates an application. It runs three times on whole routers in virtual time: on one
// replica, on three, and on three with drains, kills, pauses and splits. Package judge checks each run
// against docs/guarantees.md, from what its clients saw. The first two runs must also
// agree wherever the outcome does not depend on a race.
//
// Every third seed has partitionPolicy AllSides, and the others have the default.
//
// TestNoSettingBreaksAGuarantee runs a smaller application once, with readers of an event history. Its seed also draws
// settings that must not matter to the judge, such as the dialect. Each block of eight seeds covers all pairs of them.
//
// In both tests, programs mix serializations and compression, and some messages are too large for a link's reader to encode.
// No counter may fall, and the gauges of calls and sessions have to return to 0.
//
// TestMajorityCostsOnlyWhatItMust generates the faults that only the default policy has to tell apart, such as a short outage, a
// killed router, a firewall that feigns one, and starved routers. It also judges how long calls wait, and that a replaced callee
// gets none.
//
// TestPoolUnderOverload generates pools with spec.queue instead, and offers them calls at a given rate, regardless of
// the answers. It judges how much of the capacity goes to successful calls, and whether modest callers are served.
//
// TestSlowReaderGetsItsWholeStream and TestLostCallerStartsNoWaitingCall generate careless callers, with default limits: one
// that reads a download slowly or pauses, and one that is killed with many waiting calls.
//
// The seed decides the application and the faults. It does not decide the order of goroutines or the
// owners of procedures, so a rare failure may need -count to appear again.
package oracle
