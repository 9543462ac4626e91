package v1alpha1

import (
	"encoding/base64"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
)

// ParseKeys returns the distinct keys of a file in order. Its errors name the invalid line and never contain a key.
func TestParseKeys(t *testing.T) {
	a, b := "MDEyMzQ1Njc4OWFiY2RlZg==", "ZmVkY2JhOTg3NjU0MzIxMDAxMjM0NTY3"
	keyA, keyB := []byte("0123456789abcdef"), []byte("fedcba987654321001234567")
	many := ""
	for i := range maxKeys + 1 {
		many += base64.StdEncoding.EncodeToString(fmt.Appendf(nil, "%016d", i)) + "\n"
	}
	for name, c := range map[string]struct {
		content string
		want    [][]byte
		line    int
		says    string
	}{
		"one key":                  {a, [][]byte{keyA}, 0, ""},
		"one key and a newline":    {a + "\n", [][]byte{keyA}, 0, ""},
		"two keys":                 {b + "\n" + a + "\n", [][]byte{keyB, keyA}, 0, ""},
		"comments and blank lines": {"# old and new\n\n  " + a + "\r\n#" + b + "\n" + b, [][]byte{keyA, keyB}, 0, ""},
		"a repeated key":           {a + "\n" + b + "\n" + a, [][]byte{keyA, keyB}, 0, ""},
		"no key":                   {"# none yet\n", nil, 0, "there is no key"},
		"a key that is not base64": {a + "\nnot base64\n", nil, 2, "line 2: the key is not base64"},
		"a key that is too short":  {a + "\n\nc2hvcnQ=", nil, 3, "line 3: the key has 5 bytes"},
		"too many keys":            {many, nil, maxKeys + 1, "more than 8 keys"},
	} {
		got, err := ParseKeys([]byte(c.content))
		if !reflect.DeepEqual(got, c.want) || (err == nil) != (c.says == "") {
			t.Errorf("%s: ParseKeys = %q, %v; want %q and the error text %q", name, got, err, c.want, c.says)
		}
		if err == nil {
			if again, err := ParseKeys(FormatKeys(got)); err != nil || !reflect.DeepEqual(again, got) {
				t.Errorf("%s: ParseKeys(FormatKeys(keys)) = %q, %v; want %q", name, again, err, got)
			}
			continue
		}
		var problem *KeyFileError
		if !errors.As(err, &problem) || problem.Line != c.line || !strings.Contains(err.Error(), c.says) {
			t.Errorf("%s: error = %v, want a KeyFileError for line %d with %q", name, err, c.line, c.says)
		}
		if strings.Contains(err.Error(), "c2hv") || strings.Contains(err.Error(), "not base64\n") {
			t.Errorf("%s: the error repeats the key: %v", name, err)
		}
	}
}

func TestKeyFingerprints(t *testing.T) {
	got := KeyFingerprints([][]byte{[]byte("0123456789abcdef"), []byte("fedcba9876543210")})
	if want := []string{"9f9f5111f7b27a78", "3465f6e6975baa86"}; !reflect.DeepEqual(got, want) {
		t.Errorf("fingerprints = %v, want %v", got, want)
	}
}
