package day

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// scenario is one step or a few that belong together. It begins and ends with the original manifest, and with the
// first release of each service.
type scenario struct {
	name string
	run  func(*driver)
}

var scenarios = []scenario{
	{"add", addProcedure},
	{"drop", dropProcedure},
	{"rename", renameProcedure},
	{"unready", unreadyRelease},
	{"unlisted", unlistedProcedure},
	{"slow", slowRelease},
	{"pool", poolRelease},
	{"canary", canary},
	{"switchover", switchover},
	{"drain", drain},
	{"edit", editSettings},
	{"role", unusedRole},
	{"regroup", regroup},
	{"zero", scaleToZero},
	{"large", largeResult},
	{"routers", rollRouters},
	{"crash", crashingRelease},
	{"hang", hangingRelease},
	{"pool-job", failingPoolJob},
	{"kill", killInstances},
	{"kill-router", killRouter},
	{"starve", starveRouters},
	{"denied", deniedCalls},
	{"exceptions", failingHandlers},
	{"job", failingJob},
	{"no-job", missingJob},
	{"ejected", allEjected},
	{"full", fullRouter},
	{"mistakes", clientMistakes},
}

// Scenarios returns the names of all scenarios.
func Scenarios() []string {
	var names []string
	for _, s := range scenarios {
		names = append(names, s.name)
	}
	return names
}

// observation is how long a step waits to confirm that nothing changes. It exceeds the default hold, within which routers
// would switch to a standby that has more procedures.
const observation = 12 * time.Second

func switchover(d *driver) {
	d.step("switchover", func() {
		former := d.active(orders)
		standby := d.serving(orders)[0]
		d.startLongCalls()
		d.expectHandover(orders, d.jobPause(orders, longestPause))
		d.journal.notef("switch over to %s", standby.name)
		if _, err := d.wamp("switchover", uriPlace, "--to", standby.name); err != nil {
			d.row.violatef("%v", err)
			return
		}
		d.awaitSuccessor(former)
	})
}

func drain(d *driver) {
	d.step("drain both instances with a job", func() {
		drained := []*instance{d.active(orders), d.active(stock)}
		d.startLongCalls()
		d.edit(func(m *manifest) {
			for _, i := range drained {
				d.expectHandover(i.program, d.jobPause(i.program, longestPause))
				m.Services[i.program].Traffic = v1alpha1.Traffic{{Instances: i.name, Percent: 0}}
			}
		})
		for _, i := range drained {
			d.awaitSuccessor(i)
		}
	})
	d.step("undrain", d.restoreManifest)
}

func editSettings(d *driver) {
	d.step("edit timeouts and permissions", func() {
		d.startLongCalls()
		d.edit(func(m *manifest) {
			for _, service := range m.Services {
				service.Timeout = &metav1.Duration{Duration: time.Minute}
				service.LatencyTarget = &metav1.Duration{Duration: time.Minute}
			}
			role := m.role(front)
			role.Permissions = append(role.Permissions, v1alpha1.Permission{URI: "com.mail.send", Allow: []v1alpha1.Action{"call"}})
		})
		d.restoreManifest()
	})
}

// unusedRole restricts the services' role to their own procedures, and adds a role for the whole prefix that no client uses.
func unusedRole(d *driver) {
	d.step("add a role that no client uses", func() {
		d.edit(func(m *manifest) {
			m.shopPermission(orders).Allow = []v1alpha1.Action{"call", "publish", "subscribe"}
			role := m.role(orders)
			developer := v1alpha1.Role{Name: "developer"}
			allow := []v1alpha1.Action{"call", "register"}
			for _, service := range services {
				for _, uri := range procedures[service] {
					role.Permissions = append(role.Permissions, v1alpha1.Permission{URI: uri, Allow: allow})
				}
				developer.Permissions = append(developer.Permissions, v1alpha1.Permission{URI: "com.shop." + service + ".", Match: "prefix", Allow: allow})
			}
			m.Realm.Roles = append(m.Realm.Roles, developer)
		})
		d.sleep(observation / 2)
		d.restoreManifest()
	})
}

func regroup(d *driver) {
	rename := func(from, to string) {
		former := d.journal.now()
		d.startLongCalls()
		d.expectHandover(orders, longestPause)
		d.edit(func(m *manifest) {
			m.Services[to] = m.Services[from]
			delete(m.Services, from)
		})
		d.awaitNewTerm(former)
	}
	d.step("rename the WampService", func() { rename(orders, "sales") })
	d.step("rename it back", func() { rename("sales", orders) })
}

// awaitNewTerm waits until the job of the orders service has restarted after since, as it does when its WampService is renamed.
func (d *driver) awaitNewTerm(since time.Duration) {
	d.await("the job of orders to restart", func() bool {
		return d.journal.has(func(o *operation) bool { return o.Kind == kindJob && o.service() == orders && o.life.From > since })
	})
}

func scaleToZero(d *driver) {
	for _, service := range services {
		d.step("scale "+service+" to zero and back", func() {
			d.startLongCalls()
			d.allowMissingJob(service)
			vacancy := d.exceptions.addAbsence("com.shop."+service+".", d.journal.now())
			d.stop(d.serving(service)...)
			d.expectProblem(service)
			d.sleep(callTimeout + slack) // until calls have failed
			d.expectFailure(service)
			d.expectLogged(service, "all instances")
			d.start(service, firstRelease)
			d.active(service)
			vacancy.during.To = d.journal.now()
			d.scaleUp(service, firstRelease)
		})
	}
}

// largeResult asks for a result above the size limit of production.yaml. With those settings, only that call fails.
func largeResult(d *driver) {
	d.step("a result of 2 MB", func() {
		d.startLongCalls()
		f := d.exceptions.addFault(d.journal.now(), func(o *operation) bool {
			return d.Settings == Production && o.URI == uriDump && o.Error == "wamp.error.payload_size_exceeded"
		})
		d.call(uriDump)
		f.during.To = d.journal.now()
	})
}

func rollRouters(d *driver) {
	d.step("roll out routers", func() {
		d.expectHistoryKept(func() {
			for i := routerCount - 1; i >= 0; i-- {
				d.startLongCalls()
				d.restartRouter(i)
			}
		})
	})
}
