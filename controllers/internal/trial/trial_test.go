package trial

import (
	"slices"
	"strconv"
	"testing"
	"time"
)

func TestRecordKeepsTheLatestImages(t *testing.T) {
	record := Record{Trying: "12", Since: time.Unix(1, 0)}
	for i := range 12 {
		record = record.WithServed(strconv.Itoa(i)).WithServed(strconv.Itoa(i))
	}
	if len(record.Served) != maxServed || record.Served[0] != "2" || record.Trying != "12" {
		t.Errorf("after 12 other images: %+v", record)
	}
	if record = record.WithServed("12"); record.Trying != "" || !record.Since.IsZero() {
		t.Errorf("after the tried image: %+v", record)
	}
}

func TestAwaited(t *testing.T) {
	all := []Cluster{{}, {Candidate: true}, {State: Running}, {State: Failed}}
	for n := range all {
		others := slices.Clone(all[:n+1])
		for range 2 {
			slices.Reverse(others)
			for _, yields := range []bool{false, true} {
				got := Awaited(others, yields)
				free := n == 0 || n == 1 && !yields
				if (got == nil) != free || got != nil && *got != all[n] {
					t.Errorf("Awaited(%+v, %t) = %+v", others, yields, got)
				}
			}
		}
	}
}
