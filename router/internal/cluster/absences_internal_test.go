package cluster

import (
	"testing"
	"time"
)

func TestAbsencesExpire(t *testing.T) {
	recent := time.Now().Add(-maxAbsence + time.Hour)
	a := absences{byReplica: map[string]replicaLink{
		"expired": {brokeAt: time.Now().Add(-maxAbsence - time.Hour)},
		"recent":  {brokeAt: recent},
	}}
	if since := a.earliest(); !since.Equal(recent) || len(a.byReplica) != 1 {
		t.Errorf("earliest() = %v with %d records, want %v with one", since, len(a.byReplica), recent)
	}
}
