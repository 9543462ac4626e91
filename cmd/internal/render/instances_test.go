package render

import (
	"slices"
	"testing"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
)

func TestInstancesBeyondTheListAreCounted(t *testing.T) {
	for omitted, want := range map[int][]string{0: nil, 2: {"Not shown: 2 further instances."}} {
		pool := v1alpha1.RouterServiceState{Service: "pool", Instances: make([]v1alpha1.RouterInstanceState, 1), Omitted: omitted}
		c := &routers.Cluster{
			Services: []v1alpha1.WampService{{Name: "pool"}},
			States:   map[string]*v1alpha1.RouterState{"r0": {Complete: true, Services: []v1alpha1.RouterServiceState{pool}}},
		}
		list, err := NewInstances(c, "", "pool", time.Time{})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(list.Notes, want) {
			t.Errorf("notes = %q, want %q", list.Notes, want)
		}
	}
}
