package standalone

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/routerproc"
)

// maxRouters is the largest size of a sizedCluster.
const maxRouters = 5

// sizedCluster is a resizable cluster with partitionPolicy Majority. Each router has
// its own manifest file, and runs only once the test starts it.
type sizedCluster struct {
	*fixture
	// namePrefix is the value of namePrefix in peers.yaml. The routers are always named router-0, router-1 and so on.
	namePrefix string
	replicas   []routerproc.Replica
	// running holds the running routers' processes, indexed by router number.
	running []*routerproc.Process
}

const sizedDocuments = `
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampCluster
metadata: {name: test}
spec: {replicas: %d, partitionPolicy: Majority}
`

func routerName(number int) string { return fmt.Sprint("router-", number) }

// newSizedCluster writes the files of a cluster with the service com.shop.
func newSizedCluster(f *fixture, namePrefix string, size int) *sizedCluster {
	c := &sizedCluster{fixture: f, namePrefix: namePrefix}
	var names []string
	for number := range maxRouters {
		names = append(names, routerName(number))
		must.Succeed(f.t, os.Mkdir(filepath.Dir(c.documentsOf(number)), 0o700))
	}
	cluster := routerproc.Cluster{Name: "sized", Host: routerproc.PrivateHost(), Replicas: names, Dir: f.dir}
	cluster.Configure = func(number int, configuration *v1alpha1.RouterConfiguration) {
		configuration.Documents = []string{c.documentsOf(number)}
		// Use the longest link timeout, so that a busy machine does not break a link and thereby end a lease term.
		configuration.Cluster.LinkTimeout = &metav1.Duration{Duration: v1alpha1.MaxLinkTimeout}
	}
	var err error
	c.replicas, err = cluster.Write()
	must.Succeed(f.t, err)
	c.setPeers(size)
	c.setReplicas(size)
	return c
}

// documentsOf returns the path of a router's documents. The name of the file is part of their hash, so it is the same for all.
func (c *sizedCluster) documentsOf(number int) string {
	return filepath.Join(c.dir, routerName(number), "documents.yaml")
}

// replace replaces a file's content atomically.
func (c *sizedCluster) replace(path, content string) {
	must.Succeed(c.t, os.Rename(c.write("next", content), path))
}

func (c *sizedCluster) setPeers(size int) {
	const peers = "apiVersion: wamp-operator.io/v1alpha1\nkind: RouterPeers\nreplicas: %d\nnamePrefix: %q\n"
	c.replace(filepath.Join(c.dir, v1alpha1.RouterPeersFile), fmt.Sprintf(peers, size, c.namePrefix))
}

// setReplicas changes the WampCluster's replicas in each router's manifest in turn, and waits for each running router to load it.
func (c *sizedCluster) setReplicas(size int) {
	const loaded = "serving documents"
	documents := fmt.Sprintf(openRealm, "") + shopService + fmt.Sprintf(sizedDocuments, size)
	for number := range maxRouters {
		if number >= len(c.running) {
			c.replace(c.documentsOf(number), documents)
			continue
		}
		before := strings.Count(c.logOf(number), loaded)
		c.replace(c.documentsOf(number), documents)
		c.require(routerName(number)+" reads the edit", func() bool { return strings.Count(c.logOf(number), loaded) > before })
	}
}

func (c *sizedCluster) logOf(number int) string {
	return c.read(filepath.Join(c.dir, routerName(number)+".log"))
}

func (c *sizedCluster) urlOf(number int) string { return "ws://" + c.replicas[number].Address + "/ws" }

// startNext starts routers with the next numbers, and waits until all have been ready for two seconds.
func (c *sizedCluster) startNext(routers int) {
	for range routers {
		number := len(c.running)
		c.running = append(c.running, c.startRouter(routerName(number), c.replicas[number]))
	}
	for number, process := range c.running {
		must.Succeed(c.t, process.AwaitReady(c.replicas[number].Admin, patience))
	}
	time.Sleep(2 * time.Second)
}

// stopLast stops the router with the highest number.
func (c *sizedCluster) stopLast() {
	last := len(c.running) - 1
	must.Succeed(c.t, c.running[last].Terminate(patience))
	c.running = c.running[:last]
}

// check runs status --check on the routers that run.
func (c *sizedCluster) check() (output string, passes bool) {
	var admins []string
	for _, replica := range c.replicas[:len(c.running)] {
		admins = append(admins, replica.Admin)
	}
	output, status := c.runWamp("status", "--check", "--address", c.urlOf(0), "--admin", strings.Join(admins, ","))
	return output, status == 0
}

// awaitCheck returns the output of status --check once that passes.
func (c *sizedCluster) awaitCheck() (output string) {
	c.t.Helper()
	passes := false
	defer func() {
		if !passes {
			c.t.Logf("status --check printed:\n%s", output)
		}
	}()
	c.require("status --check to pass", func() bool {
		output, passes = c.check()
		return passes
	})
	return output
}
