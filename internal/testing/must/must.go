// Package must ends a test when a step that the test depends on returns an error.
package must

import "testing"

// Succeed fails the test at once if err is not nil.
func Succeed(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// Value returns value, and panics if err is not nil. It has no testing.TB, so that it can wrap a call with two results:
//
//	text := must.Value(json.Marshal(claims))
func Value[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
