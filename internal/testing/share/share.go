// Package share shortens long tests to the percentage in the environment variable TEST_PERCENT, which make sets from PERCENT.
package share

import (
	"fmt"
	"os"
	"strconv"
)

// Whole is the percentage at which nothing is left out.
const Whole = 100

// Percent returns the percentage to play, which is Whole by default. It panics if the variable is no positive number.
func Percent() int {
	text := os.Getenv("TEST_PERCENT")
	if text == "" {
		return Whole
	}
	percent, err := strconv.Atoi(text)
	if err != nil || percent < 1 {
		panic(fmt.Sprintf("TEST_PERCENT is %q, which is no positive whole number", text))
	}
	return min(percent, Whole)
}

// Of returns the first Percent of the items, rounded up. If that leaves some out, it prints how many of "what" are played.
func Of[T any](what string, items []T) []T {
	n := (len(items)*Percent() + Whole - 1) / Whole
	if n < len(items) {
		fmt.Printf("Playing %d of %d %s\n", n, len(items), what)
	}
	return items[:n]
}
