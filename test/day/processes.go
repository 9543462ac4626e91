package day

import "time"

// processes is the platform for `make day`. It manages local processes as Kubernetes manages pods.
type processes struct{ *driver }

func (p processes) startRouters() {
	must(p.routers.configure(p.original))
	must(p.routers.startAll())
}

func (p processes) startServices() {
	for _, service := range services {
		p.scaleUp(service, firstRelease)
	}
}

func (p processes) connection(program string) []string { return p.routers.env(program) }

// serve gives the manifest to one router after the other, as kubelets update the files of a ConfigMap.
func (p processes) serve(m *manifest) {
	documents, err := m.documents()
	must(err)
	var hashes [routerCount]string
	for _, i := range p.random.Perm(routerCount) {
		p.journal.notef("edit the manifest of %s", routerName(i))
		hashes[i] = p.routers.documentsHash(i)
		must(p.routers.writeDocuments(i, documents))
		p.sleep(p.upTo(time.Second))
	}
	for i, old := range hashes {
		p.await(routerName(i)+" to serve the edited manifest", func() bool {
			hash := p.routers.documentsHash(i)
			return hash != "" && hash != old
		})
	}
}

// replace acts as a Deployment does: it starts an instance, waits for its readiness gate, and terminates an old one
// without waiting for its end. The active instance comes last, because its pod has the highest deletion cost.
func (p processes) replace(service string, release Release) {
	old := p.serving(service)
	for _, i := range old {
		p.start(service, release)
		p.terminate(i)
	}
	p.awaitExit(old...)
}

func (p processes) stall(service string, release Release, duration time.Duration) {
	unready := p.start(service, release)
	p.sleep(duration)
	p.stop(unready)
}

func (p processes) reset() {
	for _, i := range p.instances {
		if i.program != front {
			i.kill()
		}
	}
	must(p.routers.startAll())
	p.restoreManifest()
	p.startServices()
}
