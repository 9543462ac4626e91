package registry

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The audience of a topic follows every subscriber that joins or leaves. Audience uses two counters to skip lookups, and those must
// stay correct.
func TestAudienceFollowsSubscribers(t *testing.T) {
	all := &New().Topics
	here := NewMember("a.1", "a")
	there := NewMember("b.1", "b")
	subscribe := func(at *Member, session wamp.ID, match wamp.Match, uri string) (unsubscribe func()) {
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

	endLocal := subscribe(here, 1, wamp.Prefix, "com.example.")
	expect("with a local subscriber")
	endExact := subscribe(there, 2, wamp.Exact, "com.example.news")
	endPattern := subscribe(there, 3, wamp.Prefix, "com.example.")
	expect("with two remote subscribers", Receiver{there, 2})
	endLocal()
	endExact()
	expect("with a remote pattern", Receiver{there, 1})
	endPattern()
	expect("without subscribers")
	if remote, patterns := all.remoteSubscribers.Load(), all.patternCount.Load(); remote != 0 || patterns != 0 {
		t.Errorf("%d remote subscribers and %d patterns are still counted, want 0", remote, patterns)
	}
}

// A topic lists only its current subscribers. Internally, subscribers that have left stay in the list for a while, and may return with
// the same stamp.
func TestTopicListsOnlyPresentSubscribers(t *testing.T) {
	all := &New().Topics
	there := NewMember("b.1", "b")
	random := rand.New(rand.NewPCG(1, 2))
	var present []wamp.ID
	for range 2000 {
		session := wamp.ID(1 + random.IntN(8))
		subscriber := Subscriber{Stamp: uint64(session), Session: session, Member: there}
		topic := all.FindOrAdd(RecordKey{Kind: SubscriptionRecord, Realm: "realm1", URI: "news"})
		var endsRight bool
		at, listed := slices.BinarySearch(present, session)
		switch {
		case !listed:
			endsRight = topic.Add(subscriber, true) == (len(present) == 0)
			present = slices.Insert(present, at, session)
		case session%2 == 0:
			endsRight = all.RemoveSubscriber(topic, subscriber) == (len(present) == 1)
			present = slices.Delete(present, at, at+1)
		default:
			endsRight = all.Remove(topic, there, session) == (len(present) == 1)
			present = slices.Delete(present, at, at+1)
		}
		info := topic.Info()
		if !slices.Equal(info.Sessions, present) || all.remoteSubscribers.Load() != int64(len(present)) || !endsRight {
			t.Fatalf("sessions %v, %d counted, first or last is right: %v; want %v", info.Sessions, all.remoteSubscribers.Load(), endsRight, present)
		}
		if len(present) > 0 && !info.Created.Equal(StampTime(uint64(present[0]))) || len(topic.subscribers) > 2*len(present) {
			t.Fatalf("the topic was created at %v and has %d entries for the sessions %v; want the oldest session's time and at most two entries a session", info.Created, len(topic.subscribers), present)
		}
	}
}
