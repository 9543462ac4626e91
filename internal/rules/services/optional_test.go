package services

import (
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

func TestAnyEntryMakesAProcedureOptional(t *testing.T) {
	service := &v1alpha1.WampService{Spec: v1alpha1.WampServiceSpec{Realm: "realm1", Procedures: []v1alpha1.ServiceProcedure{
		{URI: "shop.", Match: v1alpha1.MatchPrefix},
		{URI: "shop.export", Optional: true},
		{URI: "shop.legacy.", Match: v1alpha1.MatchPrefix, Optional: true},
		{URI: "shop.legacy.report", Idempotent: new(true)},
	}}}
	service.Default()
	index := NewIndex([]*v1alpha1.WampService{service}, nil)
	for uri, want := range map[string]bool{
		"shop.order":         false,
		"shop.export":        true,
		"shop.legacy.list":   true,
		"shop.legacy.report": true,
		"other.export":       false,
	} {
		got := index.Optional("realm1", v1alpha1.MatchExact, uri)
		if got != want {
			t.Errorf("Optional(%s) = %v, want %v", uri, got, want)
		}
	}
}
