package wamp

import (
	"bytes"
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

// The vector code decides which strings are binary data, so it must refuse each byte that the standard library refuses.
func TestBase64IsReadAsByTheStandardLibrary(t *testing.T) {
	t.Parallel()
	valid := base64.StdEncoding.AppendEncode(nil, bytes.Repeat([]byte("\x00\xfb\xff base64"), 8))
	check := func(text []byte) {
		got, err := appendFromBase64([]byte("["), text)
		want, wantErr := base64.StdEncoding.AppendDecode([]byte("["), text)
		if (err == nil) != (wantErr == nil) || err == nil && !bytes.Equal(got, want) {
			t.Fatalf("%q is read as %x with error %v, want %x with error %v", text, got, err, want, wantErr)
		}
	}
	for i := range valid {
		check(valid[:i])
		for c := range 256 {
			changed := bytes.Clone(valid)
			changed[i] = byte(c)
			check(changed)
		}
	}
}
