package figures

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
	"github.com/wamp-operator/wamp-operator/test/chaos/load"
)

const (
	realm = load.Realm
	// settleTimeout is the timeout for the replicas to agree before a measurement.
	settleTimeout = 30 * time.Second
	// answerTimeout is a timeout far longer than any answer should take.
	answerTimeout = 15 * time.Second
)

// cluster is a lab with its clients.
type cluster struct {
	*lab.Lab
	ctx            context.Context
	mu             sync.Mutex
	replicaClients []*replicaClient
}

// prepare creates the network of a cluster, without starting the routers.
func (b *Bench) prepare(ctx context.Context, replicas int, procedures ...*v1alpha1.WampProcedure) (*cluster, error) {
	documents := []any{openRealm()}
	for _, p := range procedures {
		documents = append(documents, p)
	}
	return b.prepareLab(ctx, lab.Config{Replicas: replicas, Documents: documents})
}

// prepareLab is like prepare, but takes a full lab.Config.
func (b *Bench) prepareLab(ctx context.Context, cfg lab.Config) (*cluster, error) {
	b.labs++
	cfg.Router, cfg.Dir, cfg.LogLevel = b.Router, filepath.Join(b.Dir, fmt.Sprintf("cluster%d", b.labs)), "info"
	if err := os.MkdirAll(cfg.Dir, 0o755); err != nil {
		return nil, err
	}
	l, err := lab.New(cfg)
	if err != nil {
		return nil, err
	}
	return &cluster{Lab: l, ctx: ctx}, nil
}

// cluster starts a cluster and waits until its replicas agree.
func (b *Bench) cluster(ctx context.Context, replicas int, procedures ...*v1alpha1.WampProcedure) (*cluster, error) {
	return started(b.prepare(ctx, replicas, procedures...))
}

// started starts the cluster that prepare has returned, or passes on its error.
func started(c *cluster, err error) (*cluster, error) {
	if err != nil {
		return nil, err
	}
	starting, cancel := context.WithTimeout(c.ctx, settleTimeout)
	defer cancel()
	if err := c.Start(starting); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

func (c *cluster) close() {
	c.mu.Lock()
	replicaClients := c.replicaClients
	c.mu.Unlock()
	for _, p := range replicaClients {
		p.crash()
	}
	c.Close()
}

// openRealm returns a realm that is open to anonymous clients.
func openRealm() *v1alpha1.WampRealm {
	return &v1alpha1.WampRealm{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "WampRealm",
		Name: realm,
		Spec: v1alpha1.WampRealmSpec{
			ClusterRef: v1alpha1.ClusterReference{Name: "figures"}, Realm: realm,
			Anonymous: &v1alpha1.AnonymousAccess{Role: "all"},
			Roles: []v1alpha1.Role{{Name: "all", Permissions: []v1alpha1.Permission{{
				Match: v1alpha1.PatternPrefix,
				Allow: []v1alpha1.Action{v1alpha1.ActionCall, v1alpha1.ActionRegister, v1alpha1.ActionPublish, v1alpha1.ActionSubscribe},
			}}}},
		},
	}
}

// declared returns a WampProcedure with the policy roundrobin, for settings that only declared procedures can have.
func declared(name, uri string) *v1alpha1.WampProcedure {
	return &v1alpha1.WampProcedure{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "WampProcedure",
		Name: name,
		Spec: v1alpha1.WampProcedureSpec{
			ClusterRef: v1alpha1.ClusterReference{Name: "figures"}, Realm: realm, URI: uri,
			Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeRoundRobin,
		},
	}
}

// agree waits until the given replicas have equal registration lists. Without arguments, it waits for all replicas.
func (c *cluster) agree(among ...*lab.Replica) error {
	if len(among) == 0 {
		among = c.Replicas
	}
	ctx, cancel := context.WithTimeout(c.ctx, settleTimeout)
	defer cancel()
	return c.AwaitAgreement(ctx, among...)
}

// startAgain restarts a replica whose process has ended. It waits until the member name differs from the previous name,
// before, because until then State still describes the old process.
func (c *cluster) startAgain(r *lab.Replica, before string) error {
	if err := r.Start(); err != nil {
		return err
	}
	for begun := time.Now(); member(r) == "" || member(r) == before; {
		if time.Since(begun) > settleTimeout {
			return fmt.Errorf("%s reports no new state %v after it was started", r.Name, settleTimeout)
		}
		if err := c.pause(time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// member returns the cluster member name of a replica's current process, or "" if the replica reports no state.
func member(r *lab.Replica) string {
	if s := r.State(); s != nil {
		return s.Member
	}
	return ""
}

// except returns all replicas but the one with the index i.
func (c *cluster) except(i int) (rest []*lab.Replica) {
	for _, r := range c.Replicas {
		if r != c.Replicas[i] {
			rest = append(rest, r)
		}
	}
	return rest
}

// pause sleeps for d. It returns an error if the figure's time limit expires first.
func (c *cluster) pause(d time.Duration) error {
	select {
	case <-c.ctx.Done():
		return c.ctx.Err()
	case <-time.After(d):
		return nil
	}
}
