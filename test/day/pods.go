package day

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Kubernetes is an empty namespace in a cluster that has the operator, and whose nodes share this machine's files.
type Kubernetes struct {
	// Kubectl runs kubectl in the namespace, and returns its output.
	Kubectl func(ctx context.Context, args ...string) (string, error)
	// Image is any image that the nodes have. The pods run this machine's programs from mounted folders, because no
	// registry is at hand for images of Python.
	Image string
}

// RunOnPods runs the scenarios that roll out releases with Deployments, the operator and its readiness gate. The front ends
// run on this machine, and connect through the routers' Service. It ignores o.Settings and o.Scenarios, and deletes nothing.
func RunOnPods(ctx context.Context, o Options, k Kubernetes) error {
	o.Scenarios = []string{"add", "drop", "rename", "unready", "slow", "pool"}
	p := newPods(o, k)
	return p.runPlan(ctx, p.plan())
}

// ScaleOnPods is like RunOnPods, but scales routers with partitionPolicy Majority from 1 to 3, 9 and 3.
func ScaleOnPods(ctx context.Context, o Options, k Kubernetes) error {
	p := newPods(o, k)
	p.startsAlone = true
	return p.runPlan(ctx, []scenario{{"scale", p.scaleRouters}})
}

func newPods(o Options, k Kubernetes) *pods {
	o.Settings = Default
	p := &pods{driver: &driver{Options: o}, Kubernetes: k, followed: map[string]bool{}, releases: map[string]Release{}}
	p.platform = p
	return p
}

func (p *pods) runPlan(ctx context.Context, plan []scenario) error {
	ctx, cancel := context.WithCancel(ctx)
	defer p.readers.Wait()
	defer cancel()
	return p.run(ctx, plan)
}

// scaleRouters checks that no job stops while routers are added. It then moves the instances, so that some of them are at the routers
// that the scale-down stops.
func (p *pods) scaleRouters(d *driver) {
	scale := func(routers int) {
		d.startLongCalls()
		p.scale(routers)
	}
	d.step("scale from 1 to 3 routers", func() { scale(3) })
	d.step("scale from 3 to 9 routers", func() { scale(9) })
	for _, service := range services {
		d.step("move "+service+" to the new routers", func() { d.rollOut(service, Release{Name: "moved"}) })
	}
	d.step("scale from 9 to 3 routers", func() {
		for _, service := range services {
			d.expectHandover(service, drainTimeout)
		}
		scale(3)
	})
}

// scale scales the WampCluster, and waits until its latest generation is Ready with that many routers.
func (p *pods) scale(routers int) {
	p.kubectl("scale", "wampcluster/"+clusterName, fmt.Sprint("--replicas=", routers))
	p.kubectl("wait", "--for=condition=Ready", "wampcluster/"+clusterName, scaleTimeout)
	if ready := p.kubectl("get", "wampcluster", clusterName, "-o", "jsonpath={.status.readyReplicas}"); ready != fmt.Sprint(routers) {
		must(fmt.Errorf("the WampCluster is Ready with %s of %d routers", ready, routers))
	}
}

// pods is the platform that runs the shop on Kubernetes, for `make e2e-long`. Each pod appends its records to a file in Options.Dir.
type pods struct {
	*driver
	Kubernetes
	// startsAlone makes the run begin with one router, and with partitionPolicy Majority.
	startsAlone bool
	// address is the host and port of the routers' Service.
	address string
	// releases has the last complete rollout of each service.
	releases map[string]Release
	// readers tracks the goroutines that read the pods' record files. followed is the set of those files, and only
	// followRecords uses it.
	readers  sync.WaitGroup
	followed map[string]bool
}

const (
	recordsSuffix  = ".records"
	rolloutTimeout = "--timeout=3m"
	scaleTimeout   = "--timeout=6m"
)

func (p *pods) kubectl(args ...string) string {
	out, err := p.Kubectl(p.ctx, args...)
	must(err)
	return strings.TrimSpace(out)
}

func (p *pods) apply(content []byte, err error) {
	must(err)
	file := filepath.Join(p.Dir, "applied.yaml")
	must(os.WriteFile(file, content, 0o600))
	p.kubectl("apply", "-f", file)
}

func (p *pods) startRouters() {
	routers := routerCount
	if p.startsAlone {
		routers = 1
		p.original.Cluster.PartitionPolicy = v1alpha1.PartitionMajority
	}
	p.apply(p.original.documents())
	p.scale(routers)
	p.address = p.kubectl("get", "service", clusterName, "-o", "jsonpath={.spec.clusterIP}") + ":8080"
	p.readers.Go(p.followRecords)
}

func (p *pods) startServices() {
	for _, service := range services {
		p.replace(service, firstRelease)
	}
}

func (p *pods) connection(string) []string { return []string{"WAMP_ADDRESS=ws://" + p.address + "/ws"} }

func (p *pods) serve(m *manifest) {
	p.apply(m.documents())
	p.kubectl("wait", "--for=condition=Programmed", "wampservices", "--all", rolloutTimeout)
}

func (p *pods) replace(service string, release Release) {
	p.apply(p.deployment(service, release))
	p.kubectl("rollout", "status", "deployment/"+service, rolloutTimeout)
	p.await("the old pods of "+service+" to end", func() bool {
		// Poll slowly, because each run of kubectl is expensive.
		p.sleep(time.Second)
		return len(strings.Fields(p.kubectl("get", "pods", "-l", "app="+service, "-o", "name"))) == replicas
	})
	p.releases[service] = release
}

func (p *pods) stall(service string, release Release, duration time.Duration) {
	selector := "app=" + service + ",release=" + release.Name
	p.apply(p.deployment(service, release))
	p.await("the event ReadinessGateClosed", func() bool {
		p.sleep(time.Second)
		pod := p.kubectl("get", "pods", "-l", selector, "-o", "jsonpath={.items[*].metadata.name}")
		events := p.kubectl("get", "events", "--field-selector", "reason=ReadinessGateClosed,involvedObject.name="+pod, "-o", "jsonpath={.items[*].message}")
		return strings.Contains(events, release.Drop[0])
	})
	p.sleep(duration)
	if ready := p.kubectl("get", "pods", "-l", selector, "-o", `jsonpath={.items[*].status.conditions[?(@.type=="Ready")].status}`); ready != "False" {
		p.row.violatef("the rollout has not stalled at one unready pod: Ready is %q", ready)
	}
	p.replace(service, p.releases[service])
}

func (p *pods) reset() { must(errors.New("a step on pods was aborted")) }

// deployment returns a Deployment like those of the examples, with the default strategy and grace period.
func (p *pods) deployment(service string, release Release) ([]byte, error) {
	type object = map[string]any
	env := []object{{"name": "INSTANCE", "valueFrom": object{"fieldRef": object{"fieldPath": "metadata.name"}}}}
	for _, variable := range slices.Concat(p.Programs.env(), p.connection(service), release.Env(), []string{p.ledger()}) {
		name, value, _ := strings.Cut(variable, "=")
		env = append(env, object{"name": name, "value": value})
	}
	var volumes, mounts []object
	for i, path := range []string{"/usr", "/lib", "/lib64", p.Programs.Repo, p.Programs.Packages, p.Dir} {
		if _, err := os.Stat(path); err != nil {
			// Skip missing directories: only some architectures have /lib64.
			continue
		}
		name := fmt.Sprintf("host-%d", i)
		volumes = append(volumes, object{"name": name, "hostPath": object{"path": path}})
		mounts = append(mounts, object{"name": name, "mountPath": path, "readOnly": path != p.Dir})
	}
	redirect := []string{"/usr/bin/sh", "-c", `exec "$@" >>"$0/$INSTANCE` + recordsSuffix + `"`, p.Dir}
	return json.Marshal(object{
		"apiVersion": "apps/v1", "kind": "Deployment", "metadata": object{"name": service},
		"spec": object{
			"replicas": replicas,
			"selector": object{"matchLabels": object{"app": service}},
			"template": object{
				"metadata": object{"labels": object{"app": service, "release": release.Name}},
				"spec": object{
					"readinessGates":  []object{{"conditionType": "wamp-operator.io/registered"}},
					"securityContext": object{"runAsUser": os.Getuid()},
					"volumes":         volumes,
					"containers": []object{{
						"name": service, "image": p.Image, "command": append(redirect, p.Programs.command(service)...), "env": env, "volumeMounts": mounts,
					}},
				},
			},
		},
	})
}

// followRecords reads the record file of each new pod into the journal, until the run ends.
func (p *pods) followRecords() {
	for p.ctx.Err() == nil {
		// Glob fails only for a malformed pattern.
		paths, _ := filepath.Glob(filepath.Join(p.Dir, "*"+recordsSuffix))
		for _, path := range paths {
			if !p.followed[path] {
				p.followed[path] = true
				p.readers.Go(func() { p.follow(path) })
			}
		}
		time.Sleep(pollInterval)
	}
}

func (p *pods) follow(path string) {
	file, err := os.Open(path)
	if err != nil {
		p.journal.notef("%v", err)
		return
	}
	defer file.Close()
	p.journal.read(strings.TrimSuffix(filepath.Base(path), recordsSuffix), growingFile{p.ctx, file})
}

// growingFile is a reader that waits for more data at the end of a file, like tail -f, until ctx ends.
type growingFile struct {
	ctx  context.Context
	file io.Reader
}

func (g growingFile) Read(buffer []byte) (int, error) {
	for {
		n, err := g.file.Read(buffer)
		if !errors.Is(err, io.EOF) || g.ctx.Err() != nil {
			return n, err
		}
		time.Sleep(pollInterval)
	}
}
