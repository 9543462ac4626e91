package transport

import (
	"bytes"
	"testing"
	"time"
)

// Splitting the largest JSON batch takes milliseconds. Scanning the whole remainder for each message would take many minutes.
func TestLargeJSONBatchIsSplitInLinearTime(t *testing.T) {
	const message = `[16,1,{},"a.b"]`
	for _, end := range []byte{separator, oldSeparator} {
		batch := bytes.Repeat(append([]byte(message), end), 1<<20)
		began := time.Now()
		for len(batch) > 0 {
			got, rest, sep, err := batchLines.split(batch)
			if err != nil || string(got) != message || sep != end {
				t.Fatalf("split() = %q, separator %#x, %v, want %q and %#x", got, sep, err, message, end)
			}
			if time.Since(began) > waitTimeout/2 {
				t.Fatalf("%d bytes are left after %v, want the batch split in linear time", len(rest), time.Since(began))
			}
			batch = rest
		}
	}
}

func TestJSONBatchIsSplitAtItsFirstSeparator(t *testing.T) {
	for _, ends := range [][]byte{{separator, oldSeparator}, {oldSeparator, separator}} {
		for size := range 2*searchWindow + 2 {
			batch := append(bytes.Repeat([]byte("1"), size), ends...)
			got, rest, sep, err := batchLines.split(batch)
			if err != nil || len(got) != size || len(rest) != 1 || sep != ends[0] {
				t.Fatalf("want a message of %d bytes, got %d with the separator %#x and the error %v", size, len(got), sep, err)
			}
		}
	}
}
