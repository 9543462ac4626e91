package view

import (
	"slices"
	"testing"
)

func TestOverloadsOfRoutersAddUp(t *testing.T) {
	orders := Subject{Realm: "realm1", URI: "orders.get"}
	mail := Subject{Realm: "realm1", URI: "mail.send"}
	got := MergeOverloads([]Overload{
		{Subject: mail, Backlog: 9},
		{Subject: orders, Backlog: 3, BacklogMillis: 700, RecentRefusals: 1},
		{Subject: orders, Backlog: 4, BacklogMillis: 200, RecentRefusals: 2},
	})
	want := []Overload{{Subject: orders, Backlog: 7, BacklogMillis: 700, RecentRefusals: 3}, {Subject: mail, Backlog: 9}}
	if !slices.Equal(got, want) {
		t.Errorf("overload reports = %+v, want %+v", got, want)
	}
}
