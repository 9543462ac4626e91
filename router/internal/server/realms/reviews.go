package realms

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/cluster"
	"github.com/wamp-operator/wamp-operator/router/internal/shared/access"
	"github.com/wamp-operator/wamp-operator/router/session"
)

const (
	// reviewEvery is the shortest time between two reviews of a realm.
	reviewEvery = 250 * time.Millisecond
	// reviewFor is how long reviews go on after a change. Requests that were waiting for an authorizer
	// then take effect later, with an outdated answer.
	reviewFor = 2 * access.Timeout
	// reviewers is how many questions of a review are open at once.
	reviewers = 32
)

// watchAuthorizers makes the brokers report the events that clear answers, and starts reviews for the
// new rules.
func (r *Set) watchAuthorizers(rules map[string]*auth.Realm) {
	topics, users := map[string]map[string]bool{}, map[string]map[*Realm]bool{}
	for name, compiled := range rules {
		user := r.Get(name)
		for by := range compiled.Authorizers {
			if topics[by.Realm] == nil {
				topics[by.Realm], users[by.Realm] = map[string]bool{}, map[*Realm]bool{}
			}
			topics[by.Realm][by.ClearTopic()], users[by.Realm][user] = true, true
			r.startReviews(user)
		}
	}
	for found := range r.All {
		if !maps.Equal(found.clearTopics, topics[found.Name]) { // events on new ones were not noticed so far
			found.clearTopics = topics[found.Name]
			r.Authorizers.Clear(found.Name)
		}
		found.Broker.Watch(topics[found.Name], func() {
			r.Authorizers.Clear(found.Name)
			for user := range users[found.Name] {
				r.startReviews(user)
			}
		})
	}
}

// reviews is the state of the goroutine that asks authorizers again about the subscriptions and
// registrations of a realm. Each realm has its own, so that a slow authorizer delays no other.
type reviews struct {
	mu      sync.Mutex
	running bool
	until   time.Time
}

// extend reports whether the goroutine has to be started.
func (v *reviews) extend() (start bool) {
	v.mu.Lock()
	defer v.mu.Unlock()
	start, v.running, v.until = !v.running, true, time.Now().Add(reviewFor)
	return start
}

// finish reports whether a review that began at this time was the last one.
func (v *reviews) finish(began time.Time) bool {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.running = began.Before(v.until)
	return !v.running
}

// startReviews reviews a realm until all answers are current. It does not block.
func (r *Set) startReviews(in *Realm) {
	if !in.reviews.extend() {
		return
	}
	go func() {
		for r.ctx.Err() == nil {
			began := time.Now()
			if r.review(in) && in.reviews.finish(began) {
				return
			}
			select {
			case <-r.ctx.Done():
			case <-time.After(max(reviewEvery, time.Since(began))):
			}
		}
	}()
}

// noteJob notes that the session asks for a lease. An answer that was cleared before that is reviewed now.
func (h *handler) noteJob() {
	if !h.hasJob.Swap(true) && h.session.Role().HasAuthorizer() {
		h.set.startReviews(h.realm)
	}
}

// reviewedRegistrations returns the registrations of a session that an authorizer is asked about again. Few callees
// register again, so only new rules end a registration, unless a lease may depend on it.
func (h *handler) reviewedRegistrations() []access.Grant {
	return slices.DeleteFunc(h.dealer.Grants(), func(g access.Grant) bool {
		procedure := cluster.ProcedureKey{Realm: h.realm.Name, Match: g.Match, URI: g.URI}
		leased := h.hasJob.Load() && h.set.Node.HasFailover(procedure)
		return !leased && access.Decide(h.session.Role(), g.Request, g.Answer.Load()).Ask == nil
	})
}

// review replaces outdated answers, and revokes what is no longer allowed. It reports whether all
// questions were answered.
func (r *Set) review(in *Realm) bool {
	round := newReviewRound()
	for s, subscriber := range in.HTTP.Streams() {
		round.reconsider(s, subscriber.Grants(), subscriber.RecheckGrant)
	}
	for _, h := range r.all() {
		if h.realm == in && h.session.Role().HasAuthorizer() {
			round.reconsider(h.session, h.broker.Grants(), h.broker.RecheckGrant)
			round.reconsider(h.session, h.reviewedRegistrations(), h.dealer.RecheckGrant)
			round.reconsider(h.session, h.dealer.CallGrants(), func(access.Request) {})
		}
	}
	return round.wait()
}

// reviewRound is the questions of one review.
type reviewRound struct {
	questions sync.WaitGroup
	open      chan struct{}
	failed    atomic.Bool
}

func newReviewRound() *reviewRound { return &reviewRound{open: make(chan struct{}, reviewers)} }

// reconsider asks about the grants whose answers are outdated, and calls recheck for each that gets a new one.
func (v *reviewRound) reconsider(s *session.Session, grants []access.Grant, recheck func(access.Request)) {
	for _, g := range grants {
		last := g.Answer.Load()
		if !s.Outdated(g.Request, last) {
			continue
		}
		v.open <- struct{}{}
		v.questions.Go(func() {
			defer func() { <-v.open }()
			answer, settled := s.Reconsider(g.Request, last)
			if !settled {
				v.failed.Store(true)
			} else if g.Answer.CompareAndSwap(last, answer) {
				recheck(g.Request)
			}
		})
	}
}

// wait returns when no question is open, and reports whether all were answered.
func (v *reviewRound) wait() bool {
	v.questions.Wait()
	return !v.failed.Load()
}
