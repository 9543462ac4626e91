package simulation

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/internal/cluster/control"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// The state-space search of package scaling shows that no two majorities exist if each router knows the cluster sizes that its
// supporters use. These tests add what that search lacks: terms, leases, and late announcements of a size.

const (
	// maxResizedRouters is the largest number of routers in these tests.
	maxResizedRouters = 5
	// resizeLease is short, so that a router that has just started can soon vote for a successor.
	resizeLease = time.Second
	// resizePhaseDuration is the duration of the phase in which the size changes under faults.
	resizePhaseDuration = 14 * time.Second
)

// TestSimulationOfResizingTheClusterKeepsOneActiveInstance changes the size of a cluster in Majority mode. Without faults, the term
// must not change and the job must not stop. With faults, P8 must hold.
func TestSimulationOfResizingTheClusterKeepsOneActiveInstance(t *testing.T) {
	t.Parallel()
	seeds := testrun.Seeds(t, 4, 24, 200)
	t.Run("scaling without faults keeps the term and the job", func(t *testing.T) { eachSeed(t, seeds[:max(len(seeds)/8, 1)], &simStats{}, runOrdinaryResizing) })
	t.Run("scaling during splits and restarts never activates two instances", func(t *testing.T) { eachSeed(t, seeds, &simStats{}, runResizingWithFaults) })
}

// resizeFixture is a cluster of numbered routers, each with an instance of the service billing that asks for the lease.
type resizeFixture struct {
	*simFailover
	// pods is indexed by pod number. count is the cluster size in the latest documents.
	pods  []*resizePod
	count int
	// losesAnnouncements makes a router's control connections to stuck pods drop all messages just before it reads a new cluster size.
	losesAnnouncements bool
}

// resizePod is a router and its documents file, which outlasts restarts.
type resizePod struct {
	*simNode
	// file is the cluster size in the pod's documents, and current is true if those are the latest. A stuck pod gets no new documents.
	file           int
	current, stuck bool
	// grewAt is when the router read a larger size after a size of one.
	grewAt time.Time
	// instance is nil while no instance is registered or registering.
	instance *simService
}

// newResizeFixture returns a cluster whose first router has the active instance and the job.
func newResizeFixture(seed uint64, routers int, options []simOption) *resizeFixture {
	w := newNumberedCluster(seed, resizeLease, options)
	w.net.skew = 0
	s := &resizeFixture{simFailover: w, count: routers}
	for range routers {
		s.addPod()
	}
	s.advance(2 * time.Second)
	s.registerInstance(s.pods[0])
	s.advance(time.Second)
	forever := s.net.now.Add(time.Hour)
	s.repeatRandomly(200*time.Millisecond, forever, func() {
		for _, p := range s.pods {
			s.registerInstance(p)
		}
	})
	s.repeatRandomly(5*time.Millisecond, forever, s.judgeServices)
	s.advance(time.Second)
	return s
}

// registerInstance registers an instance at a ready router that has none.
func (s *resizeFixture) registerInstance(p *resizePod) {
	if p.instance != nil || p.m.State != control.Ready {
		return
	}
	callee := &simService{node: p.simNode, session: wamp.ID(len(s.services) + 1)}
	s.services = append(s.services, callee)
	p.instance = callee
	key := registry.RecordKey{Realm: "realm1", URI: simLeaseURI, Session: callee.session}
	p.step(func(m *control.Machine) {
		m.Register(key, registry.First, 0, callee, func(_ wamp.ID, err error) {
			if err != nil {
				p.instance = nil
				return
			}
			s.keepLease(callee)
		})
	})
}

func (s *resizeFixture) addPod() {
	p := &resizePod{file: s.count, current: true}
	s.startRouter(p, fmt.Sprint("r", len(s.pods)))
	s.pods = append(s.pods, p)
}

// startRouter starts the router of a pod with the size in its file.
func (s *resizeFixture) startRouter(p *resizePod, replica string) {
	s.net.quorum = p.file
	p.simNode = s.addMember(s.net.start(replica))
	p.instance = nil
}

func (s *resizeFixture) removePod() {
	last := len(s.pods) - 1
	s.net.crash(s.pods[last].simNode, false)
	s.pods = s.pods[:last]
}

// declareSize sets the cluster size in the documents. Each router that is not stuck reads the new size within half a second.
func (s *resizeFixture) declareSize(count int) {
	s.net.note("the count is %d", count)
	s.count = count
	for _, p := range s.pods {
		p.current = false
		s.net.after(s.net.randomDuration(0, 500*time.Millisecond), func() { s.readDocuments(p) })
	}
}

// readDocuments makes a router read the latest documents.
func (s *resizeFixture) readDocuments(p *resizePod) {
	if p.stuck || p.dead || p.current {
		return
	}
	for _, other := range s.pods {
		l := p.links[other.id]
		if l != nil && s.losesAnnouncements && other.stuck && !l.control.stopped {
			l.stop(&l.control)
		}
	}
	s.net.note("%s reads the size %d", p.id, s.count)
	if p.file == 1 && s.count > 1 {
		p.grewAt = s.net.now
	}
	p.file = s.count
	p.current = true
	p.core.SetQuorum(p.file)
}

// runOrdinaryResizing scales a cluster from one router to five and back, in the same steps as the operator.
func runOrdinaryResizing(seed uint64, options ...simOption) *simCluster {
	const votesAfter = 2 * time.Second // the same delay as in the operator
	s := newResizeFixture(seed, 1, append(options, withLinkTimeouts))
	active := s.services[0]
	s.repeatRandomly(5*time.Millisecond, s.net.now.Add(time.Hour), func() {
		if s.terms.count > 1 || len(s.activeCallees(simLeaseURI)) != 1 || !s.net.now.Before(active.leasedUntil) {
			s.net.fail("the term has changed, the instance gets no calls, or the job has stopped")
		}
	})
	publish := func(count int) {
		s.declareSize(count)
		s.advance(500 * time.Millisecond)
	}
	for len(s.pods) < maxResizedRouters {
		s.addPod()
		s.advance(votesAfter)
		publish(len(s.pods))
	}
	for len(s.pods) > 2 {
		s.removePod()
		publish(len(s.pods))
	}
	publish(1)
	s.removePod()
	s.advance(2 * resizeLease)
	return s.simCluster
}

// runResizingWithFaults changes the size as fast as the operator may, while routers restart, miss documents and are split from each
// other.
func runResizingWithFaults(seed uint64, options ...simOption) *simCluster {
	if seed%4 == 3 {
		options = append(options, withLinkTimeouts)
	}
	s := newResizeFixture(seed, []int{3, 3, 1, 3, 2, 3, 4, 5}[seed%8], options)
	s.end = s.net.now.Add(resizePhaseDuration)
	s.losesAnnouncements = s.net.oneIn(2)
	for number, p := range s.pods {
		p.stuck = s.net.oneIn(6) || number == 0 && s.net.oneIn(2)
	}
	if s.net.oneIn(2) {
		s.splitOffTheFirstHalf()
	}
	desired := maxResizedRouters
	s.repeatRandomly(5*time.Second, s.end, func() { desired = 1 + s.net.random.IntN(maxResizedRouters) })
	s.repeatRandomly(5*time.Second, s.end, s.splitRandomly)
	s.repeatRandomly(7*time.Second, s.end, s.restartRandomRouter)
	s.repeatRandomly(7*time.Second, s.end, s.stopRandomConnection)
	for s.net.failed == nil && s.net.now.Before(s.end) {
		s.scaleOneStep(desired)
		s.advance(s.net.randomDuration(time.Millisecond, 300*time.Millisecond))
	}

	s.losesAnnouncements = false
	for _, p := range s.pods {
		p.stuck = false
	}
	s.declareSize(len(s.pods))
	s.advance(recoveryTime + simMaxLinkTimeout + simDeadConnectionAfter)
	if len(s.activeCallees(simLeaseURI)) != 1 {
		s.net.fail("after the quiet phase, %d instances get calls, want 1", len(s.activeCallees(simLeaseURI)))
	}
	return s.simCluster
}

// scaleOneStep takes one scaling step towards the desired size. It applies only those conditions of package scaling that safety needs.
func (s *resizeFixture) scaleOneStep(desired int) {
	lacking := slices.DeleteFunc(slices.Clone(s.pods), func(p *resizePod) bool { return p.current })
	switch {
	case len(s.pods) > desired:
		s.removePod()
		s.advance(2 * resizeLease) // let leases expire, since P8 does not cover a lease that only removed and lost routers know
		s.declareSize(len(s.pods))
	case s.count < len(s.pods):
		s.declareSize(len(s.pods))
	case len(s.pods) < desired && 2*len(lacking) < s.count:
		s.addPod()
	}
}

// splitOffTheFirstHalf cuts the active instance and a bare majority off from all others, including those that start later.
func (s *resizeFixture) splitOffTheFirstHalf() {
	c := &simCut{part: map[*simNode]int{}, of: 1}
	half := len(s.pods)/2 + 1
	for _, p := range s.pods[:half] {
		c.part[p.simNode] = 1
		for _, other := range s.pods[half:] {
			c.part[other.simNode] = 0
			c.ways = append(c.ways, simWay{p.simNode, other.simNode}, simWay{other.simNode, p.simNode})
		}
	}
	s.net.note("the first %d routers are split off", half)
	s.applyCutFor(c, s.net.randomDuration(resizePhaseDuration/2, resizePhaseDuration))
}

func (s *resizeFixture) restartRandomRouter() {
	if len(s.pods) == 1 {
		return // P8 does not cover a lease that only a lost router knew
	}
	p := s.pods[s.net.random.IntN(len(s.pods))]
	grantedAlone := p.file == 1 || s.net.now.Sub(p.grewAt) < resizeLease
	if grantedAlone && len(p.links) == 0 {
		return // no added router has reached it and learned of the lease
	}
	s.net.crash(p.simNode, s.net.oneIn(2))
	s.startRouter(p, p.replica)
}
