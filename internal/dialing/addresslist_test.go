package dialing

import (
	"slices"
	"strings"
	"testing"
)

func TestListsKeepTheirAddresses(t *testing.T) {
	addresses := []string{
		"", "router", "router:8080", "[::1]:8080", "ws://router:8080", "router/ws?user=ann@shop", "unix:///run/a@b", "ws://token@router",
		"ann:sesame@router", "ann:se,same@router:8080", "ws://ann:12,sa,me@router/ws", "ws://ann:,@router",
	}
	for _, first := range addresses {
		for _, second := range addresses {
			for _, third := range addresses {
				want := []string{first, second, third}
				if got := SplitAddresses(strings.Join(want, ",")); !slices.Equal(got, want) {
					t.Fatalf("Split: got %q, want %q", got, want)
				}
				want = strings.Fields(strings.Join(want, " "))
				if got := AddressFields(first + "," + second + " ,\n" + third); !slices.Equal(got, want) {
					t.Fatalf("Fields: got %q, want %q", got, want)
				}
			}
		}
	}
}
