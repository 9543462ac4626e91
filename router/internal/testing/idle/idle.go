// Package idle has the defaults of fake callees and links. A fake embeds them, and overrides what its test needs.
package idle

import (
	"context"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/liveness"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/waiting"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/longcalls"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Callee implements the methods of cluster.RegisteringCallee that do not deliver calls. It has no limits and no open calls,
// never crashes, and cannot be pinged.
type Callee struct{}

func (Callee) WaitRoom(context.Context) error                 { return nil }
func (Callee) Load(wamp.ID) (open, limit int)                 { return 0, 0 }
func (Callee) Room(wamp.ID) (int, error)                      { return waiting.Unlimited, nil }
func (Callee) Usage(wamp.ID, string) waiting.RouterUsage      { return waiting.RouterUsage{} }
func (Callee) Conversion(from wamp.Format) (wamp.Format, int) { return from, 0 }
func (Callee) OpenCalls() (calls, invocations int)            { return 0, 0 }
func (Callee) WhenResponsive(f func())                        { f() }

func (Callee) SharedRoom(wamp.ID) (own, shared int, ok bool) {
	return waiting.Unlimited, waiting.Unlimited, true
}

func (Callee) UnfinishedOf(func(wamp.Match, string) bool, time.Time) election.Work {
	return election.Work{}
}

func (Callee) Disconnected() bool                                 { return false }
func (Callee) EndStreams([]wamp.ID, string)                       {}
func (Callee) GiveUpStream(longcalls.Call, time.Duration, bool)   {}
func (Callee) SlowProcedures(time.Duration) []longcalls.Procedure { return nil }
func (Callee) AwaitGap(bool)                                      {}
func (Callee) NoteDelay(longcalls.Call)                           {}

func (Callee) Quiescing() bool                          { return false }
func (Callee) Forcing() bool                            { return false }
func (Callee) Probe(func()) bool                        { return false }
func (Callee) ProbeHost(func()) bool                    { return false }
func (Callee) NoteRegisterBlocked(wamp.Match, string)   {}
func (Callee) NoteRival()                               {}
func (Callee) Drop(string)                              {}
func (Callee) SetLivenessDoubt(liveness.SuspicionLevel) {}

// Link implements registry.Link. It is never full, and its other end allows no pause.
type Link struct{}

func (Link) Full() bool                     { return false }
func (Link) FullFor(int) bool               { return false }
func (Link) WaitRoom(context.Context) error { return nil }
func (Link) PatientUntil() time.Time        { return time.Time{} }
