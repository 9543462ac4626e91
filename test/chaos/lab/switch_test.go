package lab

import (
	"encoding/binary"
	"io"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fakePort is a fake switch port. The test sends packets into it, and it records the packets that the switch delivers.
type fakePort struct {
	out  chan []byte // packets that the replica sends to the switch
	mu   sync.Mutex
	got  []uint32 // sequence numbers of the packets that the switch has delivered
	when []time.Time
	done chan struct{}
}

func newFakePort() *fakePort { return &fakePort{out: make(chan []byte), done: make(chan struct{})} }

func (w *fakePort) Read(b []byte) (int, error) {
	select {
	case p := <-w.out:
		return copy(b, p), nil
	case <-w.done:
		return 0, io.EOF
	}
}

func (w *fakePort) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.got = append(w.got, binary.BigEndian.Uint32(b[20:]))
	w.when = append(w.when, time.Now())
	return len(b), nil
}

func (w *fakePort) Close() error {
	close(w.done)
	return nil
}

func address(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, 0, byte(i + 1)}) }

// send sends n packets to the replica with the index to. Their sequence numbers start at first.
func (w *fakePort) send(to, first, n int) {
	for i := range n {
		p := make([]byte, 24)
		p[0] = 0x45
		d := address(to).As4()
		copy(p[16:], d[:])
		binary.BigEndian.PutUint32(p[20:], uint32(first+i))
		w.out <- p
	}
}

// withSwitch runs f with a switch between three replicas.
func withSwitch(t *testing.T, seed uint64, f func(s *Switch, wires []*fakePort)) {
	t.Helper()
	synctest.Test(t, func(*testing.T) {
		var ports []Port
		var wires []*fakePort
		for i := range 3 {
			w := newFakePort()
			wires = append(wires, w)
			ports = append(ports, Port{w, address(i)})
		}
		s := NewSwitch(seed, ports...)
		defer s.Close()
		f(s, wires)
		synctest.Wait()
	})
}

func numbers(n int) (all []uint32) {
	for i := range n {
		all = append(all, uint32(i))
	}
	return all
}

// Jitter never reorders packets. TCP treats reordering as loss, which would add a fault that the scenario did not ask for.
func TestOrderIsKeptWithJitterAndWhenTheDelayEnds(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.SetAll(Rule{Delay: 10 * time.Millisecond, Jitter: 20 * time.Millisecond})
		began := time.Now()
		w[0].send(1, 0, 500)
		synctest.Wait()
		s.SetAll(Rule{})
		w[0].send(1, 500, 500) // These packets have no delay, but must not overtake the delayed ones.
		time.Sleep(time.Second)
		synctest.Wait()
		if !slices.Equal(w[1].got, numbers(1000)) {
			t.Errorf("%d packets arrived, want 1000 in their original order", len(w[1].got))
		}
		if d := w[1].when[0].Sub(began); d < 10*time.Millisecond || d > 30*time.Millisecond {
			t.Errorf("the first packet took %v, want 10ms to 30ms", d)
		}
	})
}

func TestReorderLetsPacketsOvertake(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.SetAll(Rule{Jitter: 20 * time.Millisecond, Reorder: true})
		w[0].send(1, 0, 100)
		time.Sleep(time.Second)
		synctest.Wait()
		if len(w[1].got) != 100 || slices.IsSorted(w[1].got) {
			t.Errorf("%d packets arrived, in order = %v; want 100 out of order", len(w[1].got), slices.IsSorted(w[1].got))
		}
	})
}

// The same seed loses and duplicates the same packets, so that a run can be reproduced.
func TestLossAndDuplicatesFollowTheSeed(t *testing.T) {
	var runs [][]uint32
	for _, seed := range []uint64{7, 7, 8} {
		withSwitch(t, seed, func(s *Switch, w []*fakePort) {
			s.SetAll(Rule{Loss: 0.05, Duplicate: 0.1})
			w[0].send(1, 0, 10000)
			synctest.Wait()
			runs = append(runs, w[1].got)
		})
	}
	lost, twice := 10000, 0
	for i, n := range runs[0] {
		if i > 0 && n == runs[0][i-1] {
			twice++
		} else {
			lost--
		}
	}
	if lost < 400 || lost > 600 || twice < 800 || twice > 1100 {
		t.Errorf("of 10000 packets %d were lost and %d duplicated, want 400 to 600 and 800 to 1100", lost, twice)
	}
	if !slices.Equal(runs[0], runs[1]) || slices.Equal(runs[0], runs[2]) {
		t.Error("want the same deliveries with the same seed, and different deliveries with another seed")
	}
}

func TestDropIsOneWay(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.Set(0, 1, Rule{Drop: true})
		w[0].send(1, 0, 10)
		w[1].send(0, 0, 10)
		w[0].send(2, 0, 10)
		synctest.Wait()
		if len(w[1].got) != 0 || len(w[0].got) != 10 || len(w[2].got) != 10 {
			t.Errorf("replicas 1, 0 and 2 got %d, %d and %d packets, want 0, 10 and 10", len(w[1].got), len(w[0].got), len(w[2].got))
		}
	})
}

// Packets that are in flight when a link is cut are never delivered.
func TestCutLosesWhatIsUnderWay(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.SetAll(Rule{Delay: 100 * time.Millisecond})
		w[0].send(1, 0, 10)
		synctest.Wait()
		s.SetAll(Rule{Drop: true})
		time.Sleep(time.Second)
		synctest.Wait()
		s.SetAll(Rule{})
		w[0].send(1, 10, 1)
		synctest.Wait()
		if !slices.Equal(w[1].got, []uint32{10}) {
			t.Errorf("delivered packets = %v, want [10]", w[1].got)
		}
	})
}

func TestSplitSeparatesGroups(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.Split([]int{0, 2}, []int{1})
		for from := range 3 {
			for to := range 3 {
				if from != to {
					w[from].send(to, 10*from, 1)
				}
			}
		}
		synctest.Wait()
		if !slices.Equal(w[0].got, []uint32{20}) || len(w[1].got) != 0 || !slices.Equal(w[2].got, []uint32{0}) {
			t.Errorf("the replicas got the packets %v %v %v, want [20] [] [0]", w[0].got, w[1].got, w[2].got)
		}
	})
}

func TestNarrowLineKeepsItsRateAndLosesTheExcess(t *testing.T) {
	withSwitch(t, 1, func(s *Switch, w []*fakePort) {
		s.SetAll(Rule{Rate: 2400}) // At this rate, each packet of 24 bytes takes 10 ms.
		began := time.Now()
		w[0].send(1, 0, 100)
		time.Sleep(time.Second)
		synctest.Wait()
		if !slices.Equal(w[1].got, numbers(6)) || w[1].when[5].Sub(began) != 60*time.Millisecond {
			t.Errorf("the packets %v arrived at %v, want the first six, the last of them after 60ms", w[1].got, w[1].when)
		}
	})
}
