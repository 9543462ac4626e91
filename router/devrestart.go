package router

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/netio/httpserve"
)

// exitDrainTimeout limits the drain at the end of [Dev.Run]. It is short, since all routers stop together.
const exitDrainTimeout = 2 * time.Second

// restartRequest is a request to stop a router of a development cluster and to start it again.
type restartRequest struct {
	// downtime is how long the router stays stopped.
	downtime time.Duration
	// drain is true if the router stops gracefully, as in a rolling update. Otherwise it is killed.
	drain bool
}

// handler returns the handler for the web page and for POST /restart/NAME, which each administration port serves in addition
// to its own paths.
func (d *Dev) handler() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", d.page)
	mux.Handle("POST /restart/{router}", http.NewCrossOriginProtection().Handler(http.HandlerFunc(d.requestRestart)))
	return mux
}

func (d *Dev) requestRestart(w http.ResponseWriter, r *http.Request) {
	if !httpserve.HostAllowed(r.Host) {
		http.Error(w, fmt.Sprintf("the host name %q is not allowed: use the IP address", r.Host), http.StatusForbidden)
		return
	}
	<-d.started
	name := r.PathValue("router")
	requests := d.restarts[name]
	if requests == nil {
		http.Error(w, fmt.Sprintf("there is no router %q: write dev-0 to dev-%d", name, len(d.restarts)-1), http.StatusNotFound)
		return
	}
	down, err := time.ParseDuration(cmp.Or(r.URL.Query().Get("down"), "10s"))
	if err != nil || down < 0 {
		http.Error(w, "down: write a duration, such as 30s", http.StatusBadRequest)
		return
	}
	select {
	case requests <- restartRequest{downtime: down, drain: r.URL.Query().Get("drain") == "true"}:
		fmt.Fprintf(w, "%s stops, and starts again after %v\n", name, down)
	default:
		http.Error(w, "a restart of "+name+" is pending", http.StatusConflict)
	}
}

// runRouter runs router i until ctx ends or the router fails, and restarts it on request.
func (d *Dev) runRouter(ctx context.Context, i int) error {
	for {
		r := d.Routers[i]
		var request restartRequest
		select {
		case err := <-r.listenerErrors:
			r.Close()
			return err
		case <-ctx.Done():
			drainAndClose(ctx, r, min(r.drainTimeout(), exitDrainTimeout))
			return nil
		case request = <-d.restarts[r.replica()]:
		}
		if request.drain {
			drainAndClose(ctx, r, r.drainTimeout())
		} else {
			kill(r)
		}
		r.log.Warn("router stopped on request", "down", request.downtime)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(request.downtime):
		}
		next, err := Start(d.restartConfig(r))
		if err != nil {
			return fmt.Errorf("restarting %s: %w", r.replica(), err)
		}
		d.Routers[i] = next
		d.source.replace(i, next)
		next.log.Warn("router started again")
	}
}

// drainAndClose drains r within timeout, and closes it. If exit ends meanwhile, the rest of the drain takes about
// exitDrainTimeout at most.
func drainAndClose(exit context.Context, r *Router, timeout time.Duration) {
	defer r.Close()
	drain, cancel := context.WithTimeout(context.WithoutCancel(exit), timeout)
	defer cancel()
	stop := context.AfterFunc(exit, func() {
		select {
		case <-drain.Done():
		case <-time.After(exitDrainTimeout - goodbyeWait):
			cancel()
		}
	})
	defer stop()
	r.Drain(drain)
}

// kill stops r as SIGKILL would stop its process: clients, other routers and webhooks get no last message.
func kill(r *Router) {
	r.webhooks.Close() // the other routers publish the testaments of r's sessions
	r.node.Kill(r.clients.Abort)
	r.Close()
}

// restartConfig returns the configuration for a router that replaces the stopped router, with the same name and ports.
func (d *Dev) restartConfig(stopped *Router) Config {
	cfg := stopped.cfg
	cfg.Configuration = stopped.cfg.Configuration.DeepCopy()
	cfg.Configuration.Listen = stopped.Address()
	cfg.Configuration.Admin.Listen = stopped.AdminAddress()
	cfg.Configuration.Cluster.Gossip = stopped.GossipAddress()
	cfg.Configuration.Cluster.Join = d.source.gossipAddresses(stopped)
	return cfg
}
