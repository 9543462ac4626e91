package registry

import (
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Audience skips its lookups by two counters. They must follow every subscriber that comes and goes.
func TestAudienceFollowsSubscribers(t *testing.T) {
	all := &New().Topics
	here := NewMember("a.1", "a")
	there := NewMember("b.1", "b")
	subscribe := func(at *Member, session wamp.ID, match Match, uri string) (unsubscribe func()) {
		topic := all.FindOrAdd(RecordKey{Kind: SubscriptionRecord, Realm: "realm1", Match: match, URI: uri, Session: session})
		subscriber := Subscriber{Stamp: uint64(session), Session: session, Member: at}
		topic.Add(subscriber, at != here)
		return func() { all.RemoveSubscriber(topic, subscriber) }
	}
	expect := func(when string, want ...Receiver) {
		t.Helper()
		if got := all.Audience("realm1", "com.example.news"); !slices.Equal(got, want) {
			t.Errorf("%s: the audience is %v, want %v", when, got, want)
		}
	}

	endLocal := subscribe(here, 1, Prefix, "com.example.")
	expect("with a local subscriber")
	endExact := subscribe(there, 2, Exact, "com.example.news")
	endPattern := subscribe(there, 3, Prefix, "com.example.")
	expect("with two remote subscribers", Receiver{there, 2})
	endLocal()
	endExact()
	expect("with a remote pattern", Receiver{there, 1})
	endPattern()
	expect("without subscribers")
	if remote, patterns := all.remoteSubscribers.Load(), all.patternCount.Load(); remote != 0 || patterns != 0 {
		t.Errorf("%d remote subscribers and %d patterns are still counted", remote, patterns)
	}
}
