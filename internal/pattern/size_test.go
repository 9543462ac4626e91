package pattern

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// allocated returns how many bytes f allocates.
func allocated(f func()) int {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc - before.TotalAlloc)
}

// The index handles a pattern as long as a whole message, which a replica of an earlier release may forward.
func TestPatternOfMillionsOfComponents(t *testing.T) {
	var p Index[int]
	dots := strings.Repeat(".", 1_000_000)
	uri := strings.Repeat("a.", len(dots)) + "a"
	if n := allocated(func() { p.Add(wamp.Wildcard, dots, 1) }); n > 2*len(dots) {
		t.Errorf("adding a pattern of %d bytes allocates %d, want at most twice its size", len(dots), n)
	}
	if v, ok := p.Best(uri); !ok || v != 1 {
		t.Error("Best does not find the long pattern")
	}
	if !Matches(wamp.Wildcard, dots, uri) {
		t.Error("Matches() = false for the long pattern and its URI")
	}
	p.Remove(wamp.Wildcard, dots)
	if _, ok := p.Best(uri); ok {
		t.Error("Best still finds the pattern after Remove")
	}
}

// Ten times as many patterns, components or bytes take about ten times the memory, and no more.
func TestMemoryGrowsInLineWithSize(t *testing.T) {
	fill := func(match wamp.Match, patterns, components, bytes int) int {
		all := make([]string, patterns)
		for i := range all {
			all[i] = strings.Repeat(".", components-2) + fmt.Sprintf("%07d.", i) + strings.Repeat("x", bytes)
		}
		var p Index[int]
		return allocated(func() {
			for i, pattern := range all {
				p.Add(match, pattern, i)
			}
		})
	}
	for _, match := range []wamp.Match{wamp.Prefix, wamp.Wildcard} {
		usual := fill(match, 2000, 8, 30)
		for what, n := range map[string]int{
			"patterns":   fill(match, 20_000, 8, 30),
			"components": fill(match, 2000, 80, 30),
			"bytes":      fill(match, 2000, 8, 300),
		} {
			if n > 15*usual {
				t.Errorf("%s: ten times the %s take %d bytes in place of %d, want at most 15 times as much", match, what, n, usual)
			}
		}
		each := usual / 2000
		t.Logf("%s: a usual pattern takes %d bytes besides its text", match, each)
		if each > 512 {
			t.Errorf("%s: a usual pattern takes %d bytes, want at most 512", match, each)
		}
	}
}

// Adding a pattern to a large index does not copy the index, even if every pattern has its wildcards in different positions.
func TestAddingToManyCopiesLittle(t *testing.T) {
	const many, more = 100_000, 1000
	var p Index[int]
	shaped := func(i int) string {
		var b strings.Builder
		for bit := range 17 {
			b.WriteString(strings.Repeat("a", i>>bit&1) + ".")
		}
		return b.String()
	}
	for i := range many {
		p.Add(wamp.Wildcard, shaped(i), i)
	}
	n := allocated(func() {
		for i := many; i < many+more; i++ {
			p.Add(wamp.Wildcard, shaped(i), i)
			p.Remove(wamp.Wildcard, shaped(i-many))
		}
	})
	if n > more*4096 { // copying the list of 100,000 shapes would cost 800,000 bytes per change
		t.Errorf("%d changes allocate %d bytes, want at most 4096 each", more, n)
	}
	if v, ok := p.Best(strings.Repeat("a.", 17) + "x"); !ok || v < more {
		t.Errorf("Best() = %d, %t, want a pattern that was not removed", v, ok)
	}
}

// Looking up a URI of ordinary length allocates nothing. A very long URI costs one allocation.
func TestLookupsAllocateNothing(t *testing.T) {
	var p Index[int]
	for i, pattern := range []string{"com..event", "com.example.", "..", "...."} {
		p.Add(wamp.Wildcard, pattern, i)
	}
	p.Add(wamp.Prefix, "org.", 9)
	found := 0
	for uri, want := range map[string]float64{
		"com.example.event": 0, "org.example.event": 0, "net.x": 0, strings.Repeat("a", 5000) + ".b.c": 1,
	} {
		if n := testing.AllocsPerRun(100, func() { _, _ = p.Best(uri) }); n > want {
			t.Errorf("Best(%.20s): %v allocations, want at most %v", uri, n, want)
		}
		if n := testing.AllocsPerRun(100, func() { p.Each(uri, func(int) { found++ }) }); n > want {
			t.Errorf("Each(%.20s): %v allocations, want at most %v", uri, n, want)
		}
	}
	if found == 0 {
		t.Error("Each found no match for any URI")
	}
}

// Best always finds a match while one matching pattern is concurrently replaced by another.
func TestBestWhilePatternsChange(t *testing.T) {
	var p Index[int]
	patterns := []struct {
		match wamp.Match
		uri   string
	}{{wamp.Prefix, "com.example."}, {wamp.Wildcard, "com..add"}, {wamp.Wildcard, "com.example."}, {wamp.Prefix, "com"}}
	p.Add(patterns[0].match, patterns[0].uri, 0)
	var changes sync.WaitGroup
	changes.Go(func() {
		for i := range 20_000 {
			next, last := patterns[(i+1)%len(patterns)], patterns[i%len(patterns)]
			p.Add(next.match, next.uri, i+1)
			p.Remove(last.match, last.uri)
		}
	})
	done := make(chan struct{})
	go func() { changes.Wait(); close(done) }()
	for {
		if _, ok := p.Best("com.example.add"); !ok {
			t.Fatal("Best found no match while a pattern was being replaced")
		}
		select {
		case <-done:
			return
		default:
		}
	}
}
