package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

// editsThatKeepTheInstance begin a new term of the instance a, or end its election.
var editsThatKeepTheInstance = map[string]string{
	"add an entry": serviceOf("svc", svcPrefixEntry+", {uri: other., match: prefix}"),
	"rename":       serviceOf("renamed", svcPrefixEntry),
	"delete":       "",
}

func TestEditThatKeepsTheInstanceActiveEndsNoStream(t *testing.T) {
	t.Parallel()
	for name, edit := range editsThatKeepTheInstance {
		t.Run(name, func(t *testing.T) {
			eachPartitionPolicy(t, func(t *testing.T, cluster string) {
				withFenced(t, "first", cluster+serviceWith("svc", svcPrefixEntry, "failover: {finishWithin: 1s}"), func(t *testing.T, f *fenced) {
					f.start(0, "a", "svc.a").offerStream("svc.watch")
					time.Sleep(time.Second)
					old := f.openStream(2, "svc.watch")
					time.Sleep(4 * time.Second)
					f.declareInTurn(cluster+edit, 0, 1, 2)
					time.Sleep(25 * time.Second)
					if edit != "" {
						f.expectServedBy("a", "svc.a")
					}
					expectStreamOpen(t, old)
				})
			})
		})
	}
}

// The time that a stream has left counts from the handover that replaces its instance, and not from an earlier edit.
func TestStreamGetsItsFullTimeInADrainThatFollowsAnEdit(t *testing.T) {
	const procedures = svcPrefixEntry + ", {uri: other., match: prefix}"
	const failover = "failover: {finishWithin: 4s}"
	withFenced(t, "first", serviceWith("svc", svcPrefixEntry, failover), func(t *testing.T, f *fenced) {
		f.start(0, "a", "svc.a").offerStream("svc.watch")
		f.start(1, "b", "svc.a").offerStream("svc.watch")
		time.Sleep(time.Second)
		stream := f.openStream(2, "svc.watch")
		time.Sleep(13 * time.Second)
		f.c.Declare(routertest.OpenRealm + serviceWith("svc", procedures, failover))
		time.Sleep(18 * time.Second)
		f.c.Declare(routertest.OpenRealm + serviceWith("svc", procedures, fmt.Sprint(failover, ", ", zeroTrafficFor("a"))))
		time.Sleep(3 * time.Second)
		f.expectServedBy("b", "svc.a")
		expectStreamOpen(t, stream)
		time.Sleep(2 * time.Second)
		expectEndedByHandover(t, stream)
	})
}

func TestEndlessStreamEndsIfAMergeOfServicesMakesItsInstanceAStandby(t *testing.T) {
	const failover = "failover: {finishWithin: 1s}"
	separate := serviceWith("one", "{uri: svc.a}, {uri: svc.watch}", failover) + serviceWith("two", "{uri: svc.b}, {uri: svc.feed}", failover)
	withFenced(t, "first", separate, func(t *testing.T, f *fenced) {
		a := f.start(0, "a", "svc.a")
		a.offerStream("svc.watch")
		b := f.start(1, "b", "svc.b")
		b.offerStream("svc.feed")
		a.register("svc.b")
		a.offerStream("svc.feed")
		b.register("svc.a")
		b.offerStream("svc.watch")
		time.Sleep(2 * time.Second)
		f.expectServedBy("b", "svc.b")
		ofWinner := f.openStream(2, "svc.watch")
		ofLoser := f.openStream(2, "svc.feed")
		time.Sleep(4 * time.Second)
		f.declareInTurn(serviceWith("svc", svcPrefixEntry, failover), 1, 0, 2)
		time.Sleep(25 * time.Second)
		f.expectServedBy("a", "svc.a", "svc.b")
		expectStreamOpen(t, ofWinner)
		expectEndedByHandover(t, ofLoser)
	})
}
