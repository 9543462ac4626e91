package httpapi

import (
	"encoding/json"
	"slices"
	"testing"
	"unicode"
	"unicode/utf8"
)

func TestEveryCharacterSurvivesItsEscape(t *testing.T) {
	var want []byte
	for r := ' '; r <= unicode.MaxRune; r++ {
		if utf8.ValidRune(r) && r != '"' && r != '\\' {
			want = utf8.AppendRune(want, r)
		}
	}
	escaped := []byte{'"'}
	for rest := want; len(rest) > 0; {
		var chunk []byte
		chunk, rest = escapeChunk(nil, rest)
		if len(chunk) > escapedChunkSize+longestEscape || slices.Max(chunk) > unicode.MaxASCII {
			t.Fatalf("a chunk has %d bytes, up to %#x, want only ASCII and at most %d bytes", len(chunk), slices.Max(chunk), escapedChunkSize+longestEscape)
		}
		escaped = append(escaped, chunk...)
	}
	var got string
	if err := json.Unmarshal(append(escaped, '"'), &got); err != nil || got != string(want) {
		t.Errorf("the escaped text does not decode to the original (error: %v)", err)
	}
}
