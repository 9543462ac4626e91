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

func (f intRangeFlag) String() string {
	if f.value == nil {
		return ""
	}
	return strconv.Itoa(*f.value)
}

// Set implements pflag.Value.
func (f intRangeFlag) Set(text string) error {
	v, err := strconv.Atoi(text)
	if err != nil || v < f.min || v > f.max {
		return fmt.Errorf("write a whole number from %d to %d", f.min, f.max)
	}
	*f.value = v
	return nil
}

// Type returns the placeholder for the flag's value in the help.
func (intRangeFlag) Type() string { return "number" }
