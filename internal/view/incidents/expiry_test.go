package incidents

import (
	"reflect"
	"testing"
	"time"
)

func TestOldChangesExpire(t *testing.T) {
	t.Parallel()
	began := time.Date(2026, time.March, 1, 0, 0, 0, 0, time.UTC)
	later := began.Add(time.Hour)
	var log Log
	for _, kind := range []Kind{RouterLost, InstanceJoined, ActiveInstanceChanged, ProblemFound, ManifestsChanged, SessionEnded} {
		log.Add(Change{At: began, Kind: kind})
	}
	log.AddImpact(Impact{At: began})
	log.AddUnexplained(Impact{At: began})
	log.Add(Change{At: began, Until: later, Kind: ProblemFound})
	log.Inherit(&History{Member: "quiet", Since: began})
	log.Inherit(&History{Member: "busy", Since: began, Changes: []Change{{At: began}, {At: later}}})

	if log.Expire(began.Add(Retention)) {
		t.Error("Expire = true within the retention period, want false")
	}
	version := log.Version()
	var left History
	log.Expire(later.Add(Retention))
	log.CopyTo(&left)
	if len(left.Changes)+len(left.Impacts) != 0 || len(left.Findings) != 1 || len(left.Inherited) != 1 || log.Version() == version {
		t.Errorf("version %d has %+v, want a new one with the lasting problem and the busy router's history", log.Version(), left)
	}
	log.Expire(later.Add(Retention + time.Second))
	for field, value := range reflect.ValueOf(log).Fields() {
		if value.Kind() == reflect.Slice && value.Len() > 0 {
			t.Errorf("%s has %d entries after all have expired, want 0", field.Name, value.Len())
		}
	}
}
