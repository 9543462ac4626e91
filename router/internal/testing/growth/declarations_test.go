package growth

import (
	"bytes"
	"fmt"
	"runtime"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/snapshot"
	"github.com/wamp-operator/wamp-operator/internal/rules/schemas/schematest"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/routertest"
)

const (
	// logFactor is the factor by which n log n may exceed linear growth.
	logFactor = 2
	// blockMargin and byteMargin are added to the bounds. They allow for nested loops over short lists, and for buffers
	// that only the larger run needs.
	blockMargin = 20_000
	byteMargin  = 4 << 20
	// manyObjects is the number of objects in the larger run. someObjects is that number for objects with a filled list.
	manyObjects = 1000
	someObjects = 20
)

// input is the documents of one run, and the number of elements that were filled in.
type input struct {
	documents []schematest.Document
	elements  int
}

// inputs generates the input of one run. With factor 1, lists are filled to a tenth of their limits. With factor equal
// to scale, they are full.
type inputs func(factor int) input

func TestGrowthOfDeclarations(t *testing.T) {
	if testing.CoverMode() != "atomic" {
		t.Skip("needs the coverage counters: make test-growth-crds")
	}
	for i, c := range declarationCases(t) {
		if i%*parts == *part {
			t.Run(c.name, func(t *testing.T) { checkGrowth(t, c.generate(1), c.generate(scale)) })
		}
	}
}

type declarationCase struct {
	name     string
	generate inputs
}

// declarationCases returns the ways to fill each list and map of the CRDs, alone and in pairs.
func declarationCases(t *testing.T) (cases []declarationCase) {
	add := func(name string, generate inputs) { cases = append(cases, declarationCase{name, generate}) }
	for _, kind := range schematest.Kinds {
		fillings := fillingsOf(t, kind)
		many := kind != v1alpha1.KindWampCluster // routers have only one WampCluster
		for i, f := range fillings {
			name := fmt.Sprint(kind, "/", f)
			add(name, func(factor int) input {
				n := f.limit / scale * factor
				return input{[]schematest.Document{f.fill(f.example, "", n)}, n}
			})
			if many {
				add(name+" in some objects", func(factor int) input { return objects(f, someObjects/scale*factor, f.limit/scale) })
				add(name+" in many objects", func(factor int) input { return objects(f, manyObjects/scale*factor, 1) })
			}
			for _, other := range fillings[i+1:] {
				// An unlimited list reaches the maximum object size alone, so it cannot be combined with a second list.
				if other.field.String() == f.field.String() || limitOf(f.field.Schema()) == 0 || limitOf(other.field.Schema()) == 0 {
					continue
				}
				add(fmt.Sprint(name, " and ", other), func(factor int) input {
					d, elements := both(f, other, factor)
					return input{[]schematest.Document{d}, elements}
				})
			}
		}
	}
	return cases
}

// objects returns count distinct objects, each with the given number of elements in the filled field.
func objects(f *filling, count, elements int) input {
	in := input{elements: count * elements}
	for i := range count {
		owner := fmt.Sprint("o", i)
		d := f.fill(f.example, owner, elements)
		d["metadata"] = map[string]any{"name": owner}
		spec := d["spec"].(map[string]any)
		switch {
		case d["kind"] == v1alpha1.KindWampRealm:
			spec["realm"] = owner
		case d["kind"] == v1alpha1.KindWampProcedure:
			spec["uri"] = "com.example." + owner
		case f.field.String() != "spec.procedures":
			spec["procedures"] = []any{map[string]any{"uri": "com." + owner + ".", "match": "prefix"}, map[string]any{"uri": "org." + owner}}
		}
		in.documents = append(in.documents, d)
	}
	return in
}

func (in *input) file() []byte {
	var parts [][]byte
	if in.documents[0]["kind"] != v1alpha1.KindWampRealm {
		parts = append(parts, []byte(routertest.OpenRealm))
	}
	for _, d := range in.documents {
		parts = append(parts, d.JSON())
	}
	return bytes.Join(parts, []byte("\n---\n"))
}

// cost is the work and the allocated bytes of one phase.
type cost struct {
	phase string
	work  work
	bytes uint64
}

func checkGrowth(t *testing.T, small, large input) {
	if small.elements == 0 || large.elements == 0 {
		t.Skip("no valid document has both fields filled")
	}
	factor := uint64(logFactor * large.elements / small.elements)
	before := costsOf(t, small.file())
	for i, after := range costsOf(t, large.file()) {
		if after.bytes > factor*before[i].bytes+byteMargin {
			t.Errorf("%s allocates %d bytes for %d elements, and %d for %d; want growth of at most n log n", after.phase, before[i].bytes, small.elements, after.bytes, large.elements)
		}
		reported := map[string]bool{}
		for b, runs := range after.work.blocks {
			// A loop that only the larger input reaches may run once for each element.
			if runs <= factor*before[i].work.blocks[b]+blockMargin+uint64(large.elements) {
				continue
			}
			at := after.work.locate(t, b)
			if !reported[at.function] {
				reported[at.function] = true
				t.Errorf("%s: %s at %s ran %d times for %d elements, and %d times for %d; want growth of at most n log n",
					after.phase, at.function, at.position, before[i].work.blocks[b], small.elements, runs, large.elements)
			}
		}
	}
}

// costsOf returns the cost of each phase that a file goes through: in the check command, in the operator and in a router.
func costsOf(t *testing.T, file []byte) (costs []cost) {
	measure := func(t *testing.T, phase string, f func()) {
		var before, after runtime.MemStats
		w := count(t, func() {
			runtime.ReadMemStats(&before)
			f()
			runtime.ReadMemStats(&after)
		})
		costs = append(costs, cost{phase: phase, work: w, bytes: after.TotalAlloc - before.TotalAlloc})
	}
	var docs *config.Documents
	measure(t, "loading", func() {
		var err error
		docs, err = config.ParseDocuments("generated", file)
		if err != nil {
			t.Fatal(err)
		}
		docs.Warnings()
		for _, realm := range docs.Realms {
			realm.NarrowedPermissions()
		}
	})
	measure(t, "compiling", func() { compile(t, docs) })
	routertest.Run(t, routertest.Config{}, func(t *testing.T, c *routertest.Cluster) {
		measure(t, "serving", func() { c.Declare(string(file)) })
		measure(t, "one status", func() {
			c.Admin(0, "/v1/problems")
			c.Admin(0, "/v1/state")
		})
		time.Sleep(2 * time.Second) // Wait long enough that the scrape recomputes the problems.
		measure(t, "one scrape", func() { c.Admin(0, "/metrics") })
	})
	return costs
}

// compile makes the operator's snapshot of the documents.
func compile(t *testing.T, docs *config.Documents) {
	cluster := docs.Cluster
	if cluster == nil {
		cluster = &v1alpha1.WampCluster{}
		cluster.Default()
	}
	var realms []v1alpha1.WampRealm
	for _, realm := range docs.Realms {
		realm.UID = types.UID("realm " + realm.Name)
		realms = append(realms, *realm)
	}
	var procedures []v1alpha1.WampProcedure
	for _, procedure := range docs.Procedures {
		procedure.UID = types.UID("procedure " + procedure.Name)
		procedures = append(procedures, *procedure)
	}
	var services []v1alpha1.WampService
	for _, service := range docs.Services {
		service.UID = types.UID("service " + service.Name)
		services = append(services, *service)
	}
	var compiler snapshot.Compiler
	compiled := compiler.Compile(snapshot.ClusterInfo{Cluster: cluster, Routers: 1}, realms, procedures, services)
	if compiled.Realms+compiled.Procedures+compiled.Services == 0 {
		t.Errorf("the operator has accepted nothing: %v", compiled.Entries)
	}
}
