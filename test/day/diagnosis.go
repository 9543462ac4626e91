package day

import (
	"errors"
	"time"

	"github.com/wamp-operator/wamp-operator/test/internal/diagnosis"
)

// watchStatus checks, until stop is called, that `wamp status` names one of the broken routers if calls keep failing. See
// package diagnosis.
func (d *driver) watchStatus(broken ...int) (stop func()) {
	if !d.Reports {
		return func() {}
	}
	var faults []diagnosis.Fault
	for _, i := range broken {
		faults = append(faults, diagnosis.Fault{routerName(i)})
	}
	end := diagnosis.Watch(d.ctx, diagnosis.Harness{
		Harmed: d.journal.hasFailuresSince,
		Faults: func() []diagnosis.Fault { return faults },
		Status: func() (diagnosis.Status, error) {
			output, exit := d.wamp("status", "-o", "json")
			status, err := diagnosis.Parse(output, d.routers.namesByAdmin())
			if err != nil {
				return nil, errors.Join(err, exit)
			}
			d.journal.notef("the status says %q", status)
			return status, nil
		},
	})
	return func() {
		if _, err := end(); err != nil {
			d.row.violatef("%v", err)
		}
	}
}

// hasFailuresSince reports whether a short call has failed since a time, or hangs now.
func (j *journal) hasFailuresSince(since time.Time) bool {
	now := j.now()
	return j.has(func(o *operation) bool {
		switch {
		case o.Kind != kindCall || o.URI == uriReport:
			return false
		case o.open():
			return now-o.life.From > diagnosis.HangsAfter
		}
		return o.Error != "" && o.life.To > since.Sub(j.epoch)
	})
}

func (r *routers) namesByAdmin() map[string]string {
	names := map[string]string{}
	for i, replica := range r.replicas {
		names[replica.Admin] = routerName(i)
	}
	return names
}
