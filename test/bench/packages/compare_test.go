package main

import (
	"slices"
	"testing"
	"time"
)

func TestSidesTakeTurnsAndTheMedianRatioCounts(t *testing.T) {
	var order []string
	side := func(name string, times ...time.Duration) measurement {
		return func() (time.Duration, error) {
			order = append(order, name)
			next := times[0]
			times = times[1:]
			return next * time.Microsecond, nil
		}
	}
	c, err := alternate(3, side("ours", 20, 9000, 60), side("peer", 10, 1000, 20))
	if err != nil {
		t.Fatal(err)
	}
	if want := []string{"ours", "peer", "ours", "peer", "ours", "peer"}; !slices.Equal(order, want) {
		t.Errorf("the sides ran in the order %v, want %v", order, want)
	}
	if got, want := c.String(), "60.0 µs | 20.0 µs | 3.00 | 2.00 to 9.00"; got != want {
		t.Errorf("the cells are %q, want %q", got, want)
	}
}

func TestPayloadsHaveTheSizesOfTheirNames(t *testing.T) {
	for payload, want := range map[string]int{small: 90, medium: 4096, deep: 4096, large: 1e6, largeBytes: 1e6} {
		content, err := payloadFile(payload)
		if err != nil {
			t.Fatal(err)
		}
		if len(content) < want*9/10 || len(content) > want*11/10 {
			t.Errorf("the payload %q has %d bytes, want about %d", payload, len(content), want)
		}
	}
}
