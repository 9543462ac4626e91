package load

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge"
	"github.com/wamp-operator/wamp-operator/internal/testing/judge/history"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/test/chaos/linearizable"
)

const patience = 20 * time.Second

// openRealm is the realm that the load uses, as a document.
const openRealm = `{apiVersion: wamp-operator.io/v1alpha1, kind: WampRealm, metadata: {name: chaos}, spec: {
  clusterRef: {name: dev}, realm: chaos, anonymous: {role: all},
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register]}]}]}}`

// startRouters starts routers in this process, and returns a World that connects to them.
func startRouters(t *testing.T, replicas int) (*World, *router.Dev) {
	t.Helper()
	path := t.TempDir() + "/realm.yaml"
	if err := os.WriteFile(path, []byte(openRealm), 0o600); err != nil {
		t.Fatal(err)
	}
	dev, err := router.StartDev(router.DevConfig{
		Replicas: replicas, Listen: "127.0.0.1:0", Documents: []string{path}, Logger: slog.New(slog.DiscardHandler),
		Configure: func(_ int, c *v1alpha1.RouterConfiguration) { c.Admin.Listen = "127.0.0.1:0" },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	var routers []Router
	for _, r := range dev.Routers {
		routers = append(routers, Router{Name: r.Address(), Address: r.Address()})
	}
	var d net.Dialer
	return NewWorld(routers, d.DialContext, 1), dev
}

// awaitCalls waits until n calls have ended.
func awaitCalls(t *testing.T, w *World, n int64) {
	t.Helper()
	testwait.Poll(t, patience, time.Millisecond, fmt.Sprintf("%d calls to end", n), func() bool { return w.Calls() >= n })
}

// Without injected faults, the load accounts for every call and reports no violation.
func TestLoadFindsNothingWhereNothingBreaks(t *testing.T) {
	testrun.Need(t, testrun.Long)
	w, _ := startRouters(t, 2)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	lanes, err := w.StartLanes(ctx, LanesConfig{Lanes: 10, Callees: 3, CalleeClients: 4})
	if err != nil {
		t.Fatal(err)
	}
	churn := w.StartChurn()
	awaitCalls(t, w, 3000)
	churn.Pause()
	churn.Resume()
	churn.Stop()
	lanes.Stop()
	r := w.Report()
	churn.Leave()
	lanes.Leave()
	w.Wait()
	if r.Calls != r.Results || r.Calls < 3000 || r.Rotation.Answered != r.Calls || r.Rotation.PassedOver != 0 || r.Twice != 0 {
		t.Errorf("Report = %+v, want at least 3000 calls, all successful, in rotation and delivered once", r)
	}
	histories := churn.Histories()
	if len(histories) == 0 || len(histories[0].Ops) == 0 {
		t.Fatalf("Histories = %+v, want at least one with operations", histories)
	}
	for _, h := range histories {
		v, err := linearizable.Check(h.Ops, linearizable.Options{})
		if err != nil || len(v.Wrong) > 0 {
			t.Errorf("linearizable.Check = %v, %v; want no violation", v, err)
		}
	}
}

// Clients that lose their replica reconnect to another one and register again. Every call ends.
func TestLoadGoesOnWhenAReplicaIsLost(t *testing.T) {
	testrun.Need(t, testrun.Long)
	w, dev := startRouters(t, 3)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	standby, err := w.StartStandby(ctx)
	if err != nil {
		t.Fatal(err)
	}
	lanes, err := w.StartLanes(ctx, LanesConfig{Lanes: 9, Callees: 3, CalleeClients: 3, Rate: 2000})
	if err != nil {
		t.Fatal(err)
	}
	awaitCalls(t, w, 200)
	active, err := standby.Active(ctx)
	if err != nil {
		t.Fatal(err)
	}
	victim := slices.IndexFunc(w.Routers, func(r Router) bool { return r.Name == active })
	var others []string
	for i, r := range w.Routers {
		if i != victim {
			others = append(others, r.Name)
		}
	}
	w.Begin(Trouble{Replica: active})
	since := time.Now()
	dev.Routers[victim].Close()
	took, err := standby.TakeOver(ctx, since, active, others...)
	if err != nil || took <= 0 {
		t.Errorf("TakeOver = %v, %v; want a positive duration", took, err)
	}
	awaitCalls(t, w, w.Calls()+1000)
	w.Well()
	awaitCalls(t, w, w.Calls()+200)
	for _, l := range w.lanes {
		if l.caller.replica() == active {
			t.Errorf("the caller of %s is still at the lost replica", l.uri)
		}
	}
	lanes.Stop()
	r := w.Report()
	standby.Leave()
	lanes.Leave()
	w.Wait()
	if r.Unanswered != 0 || r.Twice != 0 || r.Results+r.Failed()+r.Lost != r.Calls || len(w.Troubles()) != 1 {
		t.Errorf("Report = %+v, faults = %v; want every call accounted for, none unanswered or duplicated, and one fault", r, w.Troubles())
	}
}

// A duplicate delivery is detected, even if calls arrive out of order.
func TestCallsThatAreDeliveredTwiceAreFound(t *testing.T) {
	l := &lane{w: &World{}}
	for _, call := range []uint64{1, 2, 4, 3, 5, 3, 70, 69, 70} {
		l.deliver(call)
	}
	if n := l.w.Tally.twice.Load(); n != 2 {
		t.Errorf("%d duplicate deliveries were detected, want 2 (calls 3 and 70)", n)
	}
}

// The operations that led to the first violation are kept, however many calls follow.
func TestEvidenceOfTheFirstFaultIsKept(t *testing.T) {
	w := &World{}
	l := &lane{w: w, uri: "lane"}
	w.lanes = []*lane{l}
	at := int64(0)
	register := func(callee int64) {
		at += 2
		l.add(history.Op{Kind: history.Register, Start: at - 1, End: at, Callee: callee})
	}
	call := func(callee int64) {
		at += 2
		l.add(history.Op{Kind: history.Call, Start: at - 1, End: at, Callee: callee})
	}
	register(1)
	register(2)
	for range 100 {
		call(1)
		call(2)
	}
	call(2) // This call violates the rotation, because it skips callee 1.
	broken := at
	for range 1000 {
		call(1)
		call(2)
	}
	l.finish()
	found := w.Evidence()["lane"]
	if !slices.ContainsFunc(found, func(op history.Op) bool { return op.End == broken && op.Callee == 2 }) {
		t.Errorf("the evidence ends at %d, want it to include the violation at %d", found[len(found)-1].End, broken)
	}
}

// A no_such_procedure error counts as a violation only if a callee was certainly registered during the call.
func TestWhoIsKnownToBeThere(t *testing.T) {
	var k laneRecords
	certain := func(start int64) bool {
		return k.denied(history.Op{Kind: history.Call, Start: start, End: start + 1, Error: judge.NoSuchProcedure})
	}
	if certain(1) {
		t.Error("denied = true before any registration, want false")
	}
	k.add(history.Op{Kind: history.Register, Replica: "a", Start: 5, End: 10, Callee: 1})
	k.add(history.Op{Kind: history.Trouble, Replica: "a", Start: 20, End: history.Never})
	if certain(9) || certain(25) {
		t.Error("denied = true before REGISTERED or during the replica's fault, want false")
	}
	k.add(history.Op{Kind: history.Trouble, Replica: "a", Start: 20, End: 30})
	if certain(29) || !certain(31) {
		t.Error("want denied = false at 29 and true at 31, because the fault ends at 30")
	}
	k.add(history.Op{Kind: history.Unregister, Replica: "a", Start: 40, Callee: 1})
	if certain(35) {
		t.Error("denied = true although the callee may have left, want false")
	}
}
