package view

import "testing"

func TestNearest(t *testing.T) {
	registered := []string{"com.orders.set", "com.orders.get", "com.orders.list", "com.stock.get", "a.b", "x"}
	for typed, want := range map[string]string{
		"com.orders.gte":   "com.orders.get",
		"com.odrers.get":   "com.orders.get",
		"com.Orders.lists": "com.orders.list",
		"com.orders.let":   "com.orders.get", // com.orders.set is equally similar, so this tests a tie
		"com.orders.get":   "com.orders.set",
		"com.billing.pay":  "",
		"c.d":              "",
		"":                 "x",
	} {
		nearest := NewSimilarURIFinder(typed)
		for _, uri := range registered {
			nearest.Consider(uri)
		}
		if nearest.URI != want {
			t.Errorf("%q: nearest URI = %q, want %q", typed, nearest.URI, want)
		}
	}
}
