package wamp

import (
	"encoding/base64"
	"testing"
)

func TestBase64IsWrittenAsByTheStandardLibrary(t *testing.T) {
	t.Parallel()
	g := newValueGenerator(t, JSON)
	var data []byte
	for range 1000 {
		got := string(appendBase64([]byte("["), data))
		if want := "[" + base64.StdEncoding.EncodeToString(data); got != want {
			t.Fatalf("%x is written as %q, want %q", data, got, want)
		}
		data = append(data, byte(g.Uint32()))
	}
}
