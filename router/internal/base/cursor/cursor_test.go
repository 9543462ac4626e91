package cursor

import (
	"testing"
	"time"
)

func TestTextStaysShortOverManyRestarts(t *testing.T) {
	p := Position{Issuer: 1, Time: 1766637600e6}
	for origin := range uint32(1000) {
		p.Time += uint64(time.Hour.Microseconds())
		p = p.With(origin+1, p.Time)
	}
	read, err := Parse(p.String())
	if err != nil || !read.Includes(p) || len(p.String()) > 150 {
		t.Fatalf("%q is read as %+v, %v", p, read, err)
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
		p, err := Parse(text)
		if err != nil {
			return
		}
		if again, err := Parse(p.Exact()); err != nil || !again.Includes(p) || !p.Includes(again) {
			t.Fatalf("%+v is read as %+v, %v", p, again, err)
		}
	})
}
