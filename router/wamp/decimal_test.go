package wamp

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func TestIDsAreWrittenAsStrconvDoes(t *testing.T) {
	t.Parallel()
	check := func(n uint64) {
		if got, want := string(appendID([]byte("["), ID(n))), "["+strconv.FormatUint(n, 10)+","; got != want {
			t.Fatalf("wrote %q, want %q", got, want)
		}
	}
	for group := range uint64(10_000) { // try every value in each four-digit group of the number
		for power := uint64(1); power <= 1e12; power *= 10_000 {
			check(group * power)
			check(group*power + power - 1)
		}
	}
	r := rand.New(rand.NewPCG(5, 6))
	for range 10_000 {
		check(r.Uint64() >> r.IntN(64))
	}
	check(1e16)
	check(math.MaxUint64)
}
