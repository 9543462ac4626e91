package day

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The scenarios in this file cause problems that disconnect no client. `wamp status` and the web UI must name each problem.

const uriMistyped = ordersPrefix + "recnet"

// awaitFailure waits until a call of a procedure has failed in the current step.
func (d *driver) awaitFailure(uri string) {
	d.await("a call of "+uri+" to fail", func() bool {
		return d.journal.has(func(o *operation) bool { return o.URI == uri && o.Error != "" && o.life.To > d.checkedUntil })
	})
}

func deniedCalls(d *driver) {
	d.step("an edit takes a permission away", func() {
		f := d.exceptions.addFault(d.journal.now(), func(o *operation) bool {
			return o.URI == uriRecent && o.Error == "wamp.error.not_authorized"
		})
		d.edit(func(m *manifest) {
			role := m.role(front)
			// A permission for the exact URI overrides the prefix, and so denies calls. It must allow register, because with
			// default settings the orders service has the same role.
			role.Permissions = append(role.Permissions, v1alpha1.Permission{URI: uriRecent, Allow: []v1alpha1.Action{"register"}})
		})
		d.awaitFailure(uriRecent)
		d.expectProblem("denied", uriRecent)
		d.expectFailure("denied")
		d.restoreManifest()
		f.during.To = d.journal.now()
	})
}

func failingHandlers(d *driver) {
	d.step("each handler raises an exception", func() {
		broken := d.active(orders)
		f := d.exceptions.addFault(d.journal.now(), func(o *operation) bool { return dependsOn(orders)(o) && strings.Contains(o.Text, "runtime_error") })
		d.sendCommand(broken, "fail-calls")
		d.awaitFailure(uriRecent)
		d.expectProblem("runtime_error", uriRecent)
		d.expectFailure("runtime_error")
		d.stop(broken)
		f.during.To = d.journal.now()
		d.scaleUp(orders, firstRelease)
	})
}

func failingJob(d *driver) {
	d.step("the job fails at each start", func() {
		f := d.exceptions.addFault(d.journal.now(), hitsNothing)
		d.allowMissingJob(orders)
		d.expectStop(orders) // a failing job starts handovers
		for _, i := range d.serving(orders) {
			d.sendCommand(i, "fail-job")
		}
		d.await("the job to fail", func() bool {
			return d.journal.has(func(o *operation) bool { return o.Kind == kindJob && o.Error != "" && o.life.To > f.during.From })
		})
		d.expectProblem(orders, "job")
		d.rollOut(orders, firstRelease)
		f.during.To = d.journal.now()
	})
}

// missingJob makes a release without the job active, while a standby that has the job waits for the lease.
func missingJob(d *driver) {
	d.step("the active instance lacks the job", func() {
		old := d.serving(orders)
		jobless := d.start(orders, Release{Name: "jobless", Drop: []string{"job"}})
		f := d.exceptions.addFault(d.journal.now(), hitsNothing)
		d.allowMissingJob(orders)
		d.stop(old...)
		d.start(orders, firstRelease)
		d.expectProblem(orders, "the job runs nowhere")
		d.expectStop(orders)
		d.stop(jobless)
		f.during.To = d.journal.now()
		d.scaleUp(orders, firstRelease)
	})
}

// allEjected lets the handlers of all instances hang, with settings that eject each within some seconds.
func allEjected(d *driver) {
	d.step("all instances are ejected", func() {
		broken := d.serving(orders)
		f := d.exceptions.addFault(d.journal.now(), dependsOn(orders))
		d.allowMissingJob(orders)
		d.edit(func(m *manifest) {
			m.Services[orders].Timeout = &metav1.Duration{Duration: 2 * time.Second}
			m.Services[orders].OutlierDetection = &v1alpha1.OutlierDetection{}
		})
		for _, i := range broken {
			d.sendCommand(i, "hang")
		}
		d.await("the standby to get a call", func() bool {
			return d.journal.has(func(o *operation) bool {
				return o.Kind == kindHandler && o.by == broken[0].name && o.life.From > f.during.From
			})
		})
		d.expectProblem(orders, "no usable callee", "ejected")
		f.kill = true
		for _, i := range broken {
			d.journal.notef("SIGKILL to %s", i.name)
			i.kill()
		}
		d.restoreManifest()
		d.scaleUp(orders, firstRelease)
		d.awaitJob(orders)
		f.during.To = d.journal.now()
	})
}

// fullRouter opens connections until a router reaches its limit. The shop keeps its existing connections.
func fullRouter(d *driver) {
	d.step("a full router refuses clients", func() {
		full := d.random.IntN(routerCount)
		f := d.exceptions.addFault(d.journal.now(), hitsNothing)
		var dialer net.Dialer
		var idle []net.Conn
		closeAll := func() {
			for _, conn := range idle {
				// Ignore the error, because the connection has no data that could be lost.
				_ = conn.Close()
			}
		}
		defer closeAll()
		for range connectionLimit + 1 {
			conn, err := dialer.DialContext(d.ctx, "tcp", d.routers.replicas[full].Address)
			must(err)
			idle = append(idle, conn)
		}
		d.expectProblem(routerName(full)+" is full", "limits.connections")
		closeAll()
		d.expectFailure(routerName(full)+" is full", "limits.connections")
		f.during.To = d.journal.now()
	})
}

// clientMistakes checks that the reports name a mistyped URI and a wrong password, but raise no alarm. Only the production
// settings have log-ins.
func clientMistakes(d *driver) {
	d.step("a mistyped URI, a wrong password", func() {
		began := time.Now()
		mistyped := d.exceptions.addAbsence(uriMistyped, d.journal.now())
		d.call(uriMistyped)
		mistyped.during.To = d.journal.now()
		d.expectNotice(uriMistyped, uriRecent)
		if d.Settings == Production {
			d.logInWrongly()
			d.expectNotice("log-in", principals[front])
		}
		d.expectReports(func(r *reports) error { return r.checkNoAlarmSince(began, nil) })
	})
}

func (d *driver) logInWrongly() {
	file := filepath.Join(d.Dir, "wrong-ticket")
	must(os.WriteFile(file, []byte("yesterday's ticket"), 0o600))
	cmd := exec.CommandContext(d.ctx, d.Programs.Wamp, "call", uriRecent)
	cmd.Env = append(d.env(front), "WAMP_TICKET_FILE="+file)
	if cmd.Run() == nil {
		d.row.violatef("a log-in with a wrong ticket has succeeded")
	}
}
