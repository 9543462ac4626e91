package wamp

import (
	"strings"
	"testing"
	"unicode"
)

func TestURIs(t *testing.T) {
	type validity struct{ exact, prefix, wildcard bool }
	for uri, want := range map[string]validity{
		"com.example.add":        {true, true, true},
		"realm1":                 {true, true, true},
		"a.b_2.c3":               {true, true, true},
		"com.Example.add":        {true, true, true},
		"com.exämple":            {true, true, true},
		"com.my-app.x":           {true, true, true},
		"com.例え.テスト":             {true, true, true},
		"":                       {false, true, false},
		".":                      {false, false, true},
		"..":                     {false, false, true},
		"com..add":               {false, false, true},
		".com":                   {false, false, true},
		"com.":                   {false, true, true},
		"com.#.add":              {false, false, false},
		"com.example add":        {false, false, false},
		"com.example\u2003x":     {false, false, false},
		"com.\xff":               {false, false, false},
		"com.\xe4\xb8":           {false, false, false},
		"com.\ufffd":             {true, true, true},
		"com.tab\t":              {false, false, false},
		"com.\x00":               {false, false, false},
		"com.\x7f":               {false, false, false},
		"com.\u0085":             {false, false, false},
		"com.\u202eelpmaxe":      {false, false, false},
		"com.\u2066example":      {false, false, false},
		"com.example\u200e":      {false, false, false},
		"com.exam\u200bple":      {false, false, false},
		"com.exam\u00adple":      {false, false, false},
		"\ufeffcom.example":      {false, false, false},
		"com.\U000e0041":         {false, false, false},
		"wamp.session.count":     {true, true, true},
		strings.Repeat("a.", 99): {false, true, true},
	} {
		var none URILimits
		got := validity{none.Check(uri, Exact) == nil, none.Check(uri, Prefix) == nil, none.Check(uri, Wildcard) == nil}
		if got != want {
			t.Errorf("%q: %+v, want %+v", uri, got, want)
		}
	}
}

// The error for an invalid URI is one short line, with unprintable characters escaped.
func TestSentencesAboutURIs(t *testing.T) {
	limits := URILimits{Length: 12_000, Components: 10}
	long := strings.Repeat("ü", 100)
	for _, c := range []struct {
		uri  string
		want []string
	}{
		{"com." + strings.Repeat("x", 10_000) + " ", []string{"white space"}},
		{long + "\u202e", []string{`\u202e`, "ü…"}},
		{"com.\x1b[31m", []string{`\x1b`}},
		{strings.Repeat("x", 12_001), []string{"12001 bytes", "allows 12000", "limits.uriLength"}},
		{strings.Repeat("x.", 10) + "x", []string{"11 components", "allows 10", "limits.uriComponents"}},
	} {
		err := limits.Check(c.uri, Exact)
		if err == nil {
			t.Fatalf("%.20q was accepted", c.uri)
		}
		text := err.Error()
		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("%q does not say %q", text, want)
			}
		}
		if len(text) > 200 || strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("the error %q exceeds 200 bytes or has unprintable characters", text)
		}
	}
	fits := strings.Repeat("x", 12_000)
	if err := limits.Check(fits, Exact); err != nil {
		t.Error(err)
	}
	if err := limits.Fits("see you tomorrow. or not"); err != nil {
		t.Error(err)
	}
	if limits.Fits(fits+"x") == nil || limits.Fits(strings.Repeat(".", 10)) == nil {
		t.Error("Fits accepts a text beyond the limit on length or components")
	}
}

// Checking a valid URI allocates nothing, even if it is long or not ASCII.
func TestCheckOfURIsAllocatesNothing(t *testing.T) {
	limits := URILimits{Length: 1 << 20, Components: 1 << 20}
	for _, part := range []string{"com.example.", "über.", "\ufffd."} {
		uri := strings.Repeat(part, 5000) + "x"
		if n := testing.AllocsPerRun(10, func() {
			if err := limits.Check(uri, Exact); err != nil {
				t.Error(err)
			}
		}); n != 0 {
			t.Errorf("%q: %v allocations, want 0", part, n)
		}
	}
}

func TestMatchNames(t *testing.T) {
	for _, m := range []Match{Exact, Prefix, Wildcard} {
		if got, err := ParseMatch(m.String()); got != m || err != nil {
			t.Errorf("%s is parsed as %v, %v, want the same policy", m, got, err)
		}
	}
	if m, err := ParseMatch(""); m != Exact || err != nil {
		t.Error("ParseMatch of an empty string does not return Exact")
	}
	if _, err := ParseMatch("regex"); err == nil {
		t.Error("ParseMatch accepts regex, want an error")
	}
}

// Ids stay within the bounds of the WAMP specification, and large ones do occur.
func TestIDs(t *testing.T) {
	var large bool
	for range 1000 {
		id := RandomID()
		if id < 1 || id > MaxID {
			t.Fatalf("RandomID() = %d, want 1 to MaxID", id)
		}
		large = large || id > MaxID/2
	}
	if !large {
		t.Error("no id of a thousand is in the upper half")
	}
	var s Sequence
	if a, b := s.Next(), s.Next(); a != 1 || b != 2 {
		t.Errorf("the sequence begins %d, %d, want 1, 2", a, b)
	}
	s.last.Store(uint64(MaxID) - 1)
	if a, b := s.Next(), s.Next(); a != MaxID || b != 1 {
		t.Errorf("the sequence wraps from %d to %d, want MaxID and 1", a, b)
	}
}
