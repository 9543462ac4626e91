package main

import (
	"fmt"
	"strconv"
)

// intRangeFlag is an integer flag with inclusive bounds. Its error message states the valid range.
type intRangeFlag struct {
	value *int
	min   int
	max   int
}

func (n intRangeFlag) String() string {
	if n.value == nil {
		return ""
	}
	return strconv.Itoa(*n.value)
}

// Set implements pflag.Value.
func (n intRangeFlag) Set(text string) error {
	v, err := strconv.Atoi(text)
	if err != nil || v < n.min || v > n.max {
		return fmt.Errorf("write a whole number from %d to %d", n.min, n.max)
	}
	*n.value = v
	return nil
}

// Type returns the placeholder for the flag's value in the help.
func (intRangeFlag) Type() string { return "number" }
