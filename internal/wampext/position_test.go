package wampext

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestTextStaysShortOverManyRestarts(t *testing.T) {
	p := Position{Issuer: 1, Time: 1766637600e6}
	for origin := range uint32(1000) {
		p.Time += uint64(time.Hour.Microseconds())
		p = p.With(origin+1, p.Time)
	}
	read, err := ParsePosition(p.String())
	if err != nil || !read.Includes(p) || len(p.String()) > 150 {
		t.Fatalf("%q is read as %+v, %v, want at most 150 bytes that include the original position", p, read, err)
	}
	if read.Includes(p.With(1, p.Time)) {
		t.Error("a new event of an origin that was left out counts as read")
	}
}

func FuzzParse(f *testing.F) {
	text := Position{Issuer: 7, Time: 100, Floor: 3}.With(1, 50).With(2, 150).Exact()
	for i := range len(text) + 1 {
		f.Add(text[:i])
	}
	f.Fuzz(func(t *testing.T, text string) {
		p, err := ParsePosition(text)
		if err != nil {
			return
		}
		if again, err := ParsePosition(p.Exact()); err != nil || !again.Includes(p) || !p.Includes(again) {
			t.Fatalf("%+v is read as %+v, %v, want an equal position", p, again, err)
		}
	})
}

// A Position behaves like an immutable vector with one stamp per origin, although positions share parts of their linked lists.
func TestPositionsAreVectorsOfStamps(t *testing.T) {
	const origins = 12
	type sample struct {
		Position
		stamps [origins + 1]uint64 // the last origin never gets an event, so its stamp equals Position.Floor
	}
	rnd := rand.New(rand.NewPCG(1, 0))
	all := []sample{{}}
	recent := func() sample { return all[len(all)-1-rnd.IntN(min(len(all), 10))] }
	for step := range uint64(5000) {
		p := recent()
		q := recent()
		if rnd.IntN(20) == 0 {
			q = sample{Floor: step / 10}
			for origin := range origins {
				q.stamps[origin+1] = q.Floor
			}
		}
		next := sample{Position: p.Union(q.Position)}
		beyond := q.Beyond(p.Position)
		for origin, stamp := range q.stamps {
			next.stamps[origin] = max(p.stamps[origin], stamp)
			if want := origin != 0 && stamp > max(p.stamps[origin], q.Floor); (beyond.Of(uint32(origin)) != 0) != want {
				t.Fatalf("origin %d of %v is beyond %v: want %t", origin, q.stamps, p.stamps, want)
			}
		}
		if want := next.stamps == p.stamps; p.Includes(q.Position) != want {
			t.Fatalf("%v includes %v: want %t", p.stamps, q.stamps, want)
		}
		origin := rnd.Uint32N(origins)
		stamp := step/10 + rnd.Uint64N(8)
		next.Position = next.With(origin, stamp)
		next.stamps[origin] = max(next.stamps[origin], stamp)
		all = append(all, next)
	}
	for i, p := range all {
		for origin, want := range p.stamps {
			if got := p.Of(uint32(origin)); got != want {
				t.Fatalf("position %d has the stamp %d of origin %d, want %d", i, got, origin, want)
			}
		}
	}
}

func TestEventCopiesNoCursorOfAnEarlierReplica(t *testing.T) {
	var before Position
	for origin := range uint32(2 * maxOrigins) {
		before = before.With(origin+1, uint64(origin+1))
	}
	if before.Floor != maxOrigins {
		t.Errorf("the floor is %d, want the stamp of the latest origin that does not fit", before.Floor)
	}
	after := before.With(before.latest.next.origin, 1000)
	if after.latest.next.next != before.latest.next.next || after.Union(before) != after {
		t.Error("the positions do not share their old cursors")
	}
}
