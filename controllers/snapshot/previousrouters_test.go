package snapshot

import (
	"reflect"
	"slices"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/config"
)

func TestErrorsOfPreviousRoutersAreUnderstood(t *testing.T) {
	t.Parallel()
	for problem, want := range map[string]Unsupported{
		`spec.webhooks[3].urlSecretRef: unknown field; known here: concurrency, headers`:    {path: "webhooks.urlSecretRef", unknown: true},
		`spec.http.url: "" is not valid: write an http or https URL`:                        {path: "http.url"},
		`spec.roles[0].permissions[1].allow[1]: "disclose" is not valid: write one of call`: {path: "roles.permissions.allow", value: "disclose"},
		`spec.realm: "\nf:1: spec.roles: unknown field" is not valid: write a URI`:          {path: "realm", value: "\nf:1: spec.roles: unknown field"},
	} {
		state := v1alpha1.RouterDocumentsState{Error: "/etc/wamp/snapshot.yaml:3: " + problem + "\nand 3 more"}
		got := NewStore().AppendUnsupported(nil, client.ObjectKey{}, state)
		if !reflect.DeepEqual(got, []Unsupported{want}) {
			t.Errorf("%s: Unsupported = %#v, want %#v", problem, got, want)
		}
	}
}

// After a rollback, the operator of 0.16.0 reads this release's errors as refusedFieldsInText does.
func TestPreviousOperatorUnderstandsTheErrors(t *testing.T) {
	t.Parallel()
	for spec := range laterSpecs {
		err := routerError(t, spec)
		got := refusedFieldsInText(err.Error())
		if want := config.RefusedFields(err); !slices.Equal(got, want) {
			t.Errorf("%v: the previous operator finds %v, want %v", err, got, want)
		}
	}
}
