package day

import (
	"slices"
	"time"
)

// crashingRelease starts a release that has one more procedure, and dies soon after each start. Kubernetes keeps the old pods.
func crashingRelease(d *driver) {
	d.step("a release crashes after each start", func() {
		tookOver := 0
		for range 3 {
			broken := d.launchAs("orders-crash", orders, Release{Add: []string{uriCancel}})
			d.awaitRegistered(broken)
			d.sleep(2 * time.Second)
			d.crash(broken)
			if d.hasWorked(broken) {
				tookOver++
			}
			d.awaitJob(orders)
		}
		d.expectProblem("orders-crash", "crash")
		if tookOver > 1 {
			d.row.violatef("the release took the service in %d of 3 starts", tookOver)
		}
	})
}

// hangingRelease starts a release that has one more procedure than its standby, and whose handlers hang once it is active.
func hangingRelease(d *driver) {
	var broken *instance
	d.step("a release becomes active, its rollback begins", func() {
		old := d.serving(orders)
		d.expectHandover(orders, longestPause)
		broken = d.start(orders, Release{Name: "hang", Add: []string{uriCancel}})
		d.stop(old...)
		d.start(orders, firstRelease)
	})
	d.step("its handlers hang", func() {
		f := d.exceptions.addFault(d.journal.now(), dependsOn(orders))
		d.allowMissingJob(orders)
		d.sendCommand(broken, "hang")
		d.awaitFailure(uriRecent)
		d.expectProblem(orders, "timed out")
		if timeout := d.manifest.Services[orders].Timeout; d.manifest.Services[orders].OutlierDetection != nil {
			d.awaitAnswers(uriRecent, f.during.From+slack)
			d.checkHungTakeOver(broken, f.during.From, timeout.Duration)
		}
		// Kill the hanging instance, because without outlierDetection the routers never replace it.
		d.journal.notef("SIGKILL to %s", broken.name)
		f.kill = true
		broken.kill()
		d.awaitSuccessor(broken)
		f.during.To = d.journal.now()
		d.scaleUp(orders, firstRelease)
	})
}

// checkHungTakeOver checks that a standby gets its first call in time. The routers eject the hanging instance after timeout.
// For an exclusive service they also wait until its last calls have timed out.
func (d *driver) checkHungTakeOver(broken *instance, since, timeout time.Duration) {
	limit := timeout + callTimeout
	inTime := d.journal.has(func(o *operation) bool {
		served := o.Kind == kindHandler && o.service() == orders && o.by != broken.name
		return served && o.life.From > since && o.life.From <= since+limit+slack
	})
	if d.Timed && !inTime {
		d.row.violatef("the standby got no call within %v", limit)
	}
}

func failingPoolJob(d *driver) {
	d.step("the job fails in one instance of the pool", func() {
		broken := d.active(stock)
		d.exceptions.allowJobPause(stock, leaseTakeOver)
		f := d.exceptions.addFault(d.journal.now(), hitsNothing)
		d.sendCommand(broken, "fail-job")
		d.awaitSuccessor(broken)
		f.during.To = d.journal.now()
		d.start(stock, firstRelease)
		d.stop(broken)
	})
}

func killInstances(d *driver) {
	for _, service := range services {
		d.step("kill the instance of "+service+" with the job", func() {
			killed := d.active(service)
			d.startLongCalls()
			d.crash(killed)
			d.awaitSuccessor(killed)
			d.expectFailure(service, killed.name)
			d.expectLogged(service, killed.name)
			d.scaleUp(service, firstRelease)
		})
	}
}

func killRouter(d *driver) {
	d.step("kill a router", func() {
		victim := d.active(services[d.random.IntN(len(services))])
		d.awaitRegistered(victim)
		d.startLongCalls()
		names := []string{routerName(0), routerName(1), routerName(2)}
		killed := max(0, slices.Index(names, d.routers.lookUp(victim.name).Replica))
		d.crashRouter(killed)
		d.expectFailure(names[killed])
	})
}
