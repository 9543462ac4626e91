package election

import (
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// HandoverCallee has all methods with which a handover inspects and ends the calls of a callee.
type HandoverCallee interface {
	ServiceWorkReporter
	DisconnectingCallee
	LongCallTracker
}

// IdleCallee is the HandoverCallee that has no open call and never crashes. It stands in for a callee that does not
// implement the interface. A callee of a test embeds it, and overrides what the test needs.
type IdleCallee struct{}

// UnfinishedOf reports no invocation.
func (IdleCallee) UnfinishedOf(func(wamp.Match, string) bool, time.Time) Work { return Work{} }

// Disconnected reports false.
func (IdleCallee) Disconnected() bool { return false }

// EndStreams does nothing.
func (IdleCallee) EndStreams([]wamp.ID, string) {}

// GiveUpStream does nothing.
func (IdleCallee) GiveUpStream(longcalls.Call, time.Duration) {}

// SlowProcedures reports no procedure.
func (IdleCallee) SlowProcedures(time.Duration) []longcalls.Procedure { return nil }

// AwaitGap does nothing.
func (IdleCallee) AwaitGap(bool) {}

// NoteDelay does nothing.
func (IdleCallee) NoteDelay(longcalls.Call) {}
