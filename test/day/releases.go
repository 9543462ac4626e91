package day

import (
	"slices"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// The simulated releases of the shop add these procedures.
const (
	uriCancel = ordersPrefix + "cancel"
	uriRefund = ordersPrefix + "refund"
	uriLatest = ordersPrefix + "latest"
	uriSearch = stockPrefix + "search"
)

func addProcedure(d *driver) {
	d.step("a release adds a procedure", func() {
		d.rollOut(orders, Release{Name: "add", Add: []string{uriCancel}})
		d.call(uriCancel)
	})
	d.step("roll the addition back", func() { d.rollOut(orders, firstRelease) })
}

func dropProcedure(d *driver) {
	replaceRecent(d, "a release drops a procedure", "roll the removal back", Release{Name: "drop", Drop: []string{uriRecent}})
}

func renameProcedure(d *driver) {
	release := Release{Name: "rename", Add: []string{uriLatest}, Drop: []string{uriRecent}}
	replaceRecent(d, "a release renames a procedure", "roll the renaming back", release)
}

// replaceRecent rolls out a release that drops uriRecent while the front ends keep calling it. It follows the steps in
// docs/releasing.md.
func replaceRecent(d *driver, name, rollback string, release Release) {
	var dropped *absence
	d.step(name, func() {
		d.edit(func(m *manifest) {
			service := m.Services[orders]
			service.Procedures = append(service.Procedures, v1alpha1.ServiceProcedure{URI: uriRecent, Optional: true})
		})
		dropped = d.exceptions.addAbsence(uriRecent, d.journal.now())
		d.rollOut(orders, release)
		for _, uri := range release.Add {
			d.call(uri)
		}
	})
	d.step(rollback, func() {
		d.rollOut(orders, firstRelease)
		d.awaitJob(orders)
		dropped.during.To = d.journal.now()
		d.restoreManifest()
	})
}

// unreadyRelease drops a procedure that is not optional. Its readiness gate stays closed, so the rollout stalls.
func unreadyRelease(d *driver) {
	d.step("an unready release drops one and adds two", func() {
		d.platform.stall(orders, Release{Name: "unready", Add: []string{uriCancel, uriRefund}, Drop: []string{uriRecent}}, observation)
	})
}

func unlistedProcedure(d *driver) {
	d.step("list each procedure in the manifest", func() {
		d.expectHandover(orders, longestPause)
		d.edit(func(m *manifest) {
			service := m.Services[orders]
			service.Procedures = slices.DeleteFunc(service.Procedures, func(p v1alpha1.ServiceProcedure) bool { return p.URI == ordersPrefix })
			for _, uri := range procedures[orders] {
				if !slices.ContainsFunc(service.Procedures, func(p v1alpha1.ServiceProcedure) bool { return p.URI == uri }) {
					service.Procedures = append(service.Procedures, v1alpha1.ServiceProcedure{URI: uri})
				}
			}
		})
		d.rollOut(orders, firstRelease)
	})
	d.step("a release has an unlisted procedure", func() { d.rollOut(orders, Release{Name: "unlisted", Add: []string{uriCancel}}) })
	d.step("roll release and manifest back", func() {
		d.expectHandover(orders, longestPause)
		d.restoreManifest()
		d.rollOut(orders, firstRelease)
	})
}

func slowRelease(d *driver) {
	d.step("a release starts slowly", func() { d.rollOut(orders, Release{Name: "slow", Slow: true}) })
}

func poolRelease(d *driver) {
	d.step("a release of the pool adds a procedure", func() {
		d.rollOut(stock, Release{Name: "v2", Add: []string{uriSearch}})
		d.call(uriSearch)
	})
	d.step("roll the pool back", func() { d.rollOut(stock, firstRelease) })
}

// canary gives a share of the pool's calls to a release with one more procedure. The canary must never get the job.
func canary(d *driver) {
	var tested *instance
	d.step("start a canary", func() {
		d.edit(func(m *manifest) {
			m.Services[stock].Traffic = v1alpha1.Traffic{{Instances: "stock-v1-*", Percent: 80}}
		})
		tested = d.start(stock, Release{Name: "canary", Add: []string{uriSearch}})
		d.sleep(observation)
		d.await("a call at the canary", func() bool { return d.hasWorked(tested) })
	})
	d.step("replace a stable instance, end the canary", func() {
		former := d.active(stock)
		d.startLongCalls()
		d.stop(former)
		d.awaitSuccessor(former)
		d.start(stock, firstRelease)
		d.stop(tested)
		d.restoreManifest()
		if d.journal.has(func(o *operation) bool { return o.Kind == kindJob && o.by == tested.name }) {
			d.row.violatef("the canary has run the job")
		}
	})
}
