package main

import (
	"io"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/router/wamp"
)

func TestTableHasEachPayloadInEachDirection(t *testing.T) {
	var table strings.Builder
	if err := run(&table, config{size: 2000, rounds: 1, duration: time.Microsecond, details: io.Discard}); err != nil {
		t.Fatal(err)
	}
	cells := regexp.MustCompile(`[0-9.]+ ms \([0-9.]+\)`).FindAllString(table.String(), -1)
	if len(cells) != 7*6 {
		t.Errorf("the table has %d cells, want 7 payloads in 6 directions:\n%s", len(cells), table.String())
	}
}

func TestConverterThatLosesValuesIsRefused(t *testing.T) {
	payloads, err := newPayloads(200)
	if err != nil {
		t.Fatal(err)
	}
	empty := converter{"empty", func([]byte) ([]byte, error) { return []byte("[]"), nil }}
	if verify(empty, payloads[0], direction{wamp.CBOR, wamp.JSON}) == nil {
		t.Errorf("an empty list passed as the conversion of %s, want an error", payloads[0].name)
	}
}
