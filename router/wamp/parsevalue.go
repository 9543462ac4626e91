package wamp

import "fmt"

// ParseValue checks that b is exactly one well-formed value in f, and returns it. The result aliases b. The error says where
// b is malformed, as a sentence without a full stop.
func ParseValue(f Format, b []byte) (Value, error) {
	s := f.syntax()
	if s == nil {
		return Value{}, fmt.Errorf("no serialization %d", f)
	}
	start := jsonStart(f, b)
	end, why := s.skip(b, start, MaxDepth)
	if why == "" && s.end(b, end) != len(b) {
		why = whyTrailingData
	}
	if why != "" {
		return Value{}, fmt.Errorf("at byte %d: %s", end, why)
	}
	return Value{Format: f, Raw: b[start:end:end]}, nil
}
