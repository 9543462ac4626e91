package contest

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"
	"time"

	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	idleHold = 20 * time.Second
	idleBusy = 0.02 // target for the CPU use with idle sessions, as a fraction of one processor
)

// idleConfig is a router configuration that is measured with idle sessions.
type idleConfig struct {
	server string
	tls    bool
	limit  float64 // target for the memory of a session, in KiB; 0 if there is none
}

var idleConfigs = []idleConfig{{Ours, false, 6}, {Ours, true, 15}, {NoLoop, false, 0}, {NoLoop, true, 0}}

func (i idleConfig) String() string {
	if i.tls {
		return i.server + ", TLS"
	}
	return i.server
}

// idle holds idle sessions open, and prints their memory and CPU cost.
func (cfg Config) idle(ctx context.Context) (map[idleConfig]*load.IdleReport, error) {
	fmt.Fprintf(cfg.Out, "\nidle: %d WebSocket sessions that do nothing for %v\n\n", cfg.Idle, idleHold)
	t := tabwriter.NewWriter(cfg.Out, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(t, "\ta session\tbefore\twith them\tof one processor\tjoining\t")
	reports := map[idleConfig]*load.IdleReport{}
	for _, i := range idleConfigs {
		if !cfg.Entries.MatchString(i.String()) {
			continue
		}
		r, err := cfg.hold(ctx, i)
		if err != nil {
			return nil, fmt.Errorf("%v: %w", i, err)
		}
		reports[i] = r
		fmt.Fprintf(t, "%v\t%.1f KiB\t%.1f MiB\t%.1f MiB\t%.2f %%\t%.1f s\t\n",
			i, perSession(r)/1024, mebi(r.Before), mebi(r.After), 100*r.Busy, r.Joining.Seconds())
	}
	return reports, t.Flush()
}

// hold measures one router with idle sessions.
func (cfg Config) hold(ctx context.Context, i idleConfig) (*load.IdleReport, error) {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	spec, more := load.IdleSpec{Protocol: wire.Web, Sessions: cfg.Idle, Hold: idleHold}, ""
	if i.server == NoLoop {
		more = noLoop
	}
	if i.tls {
		file := filepath.Join(dir, "tls.pem")
		if spec.Certificate, err = writeCertificate(file); err != nil {
			return nil, err
		}
		more += fmt.Sprintf("tls: {certFile: %q, keyFile: %q}\n", file, file)
	}
	s := &serverSet{policy: cfg.Policy, linkTimeout: cfg.LinkTimeout, address: map[wire.Protocol][]string{}}
	defer s.stop()
	if err := startRouters(ctx, cfg.Bin, dir, 1, more, s); err != nil {
		return nil, err
	}
	spec.Address, spec.Server = s.address[wire.Web][0], s.pids[0]
	report := &load.IdleReport{}
	if err := generate(ctx, spec, report, "idle"); err != nil {
		return nil, fmt.Errorf("%w; wamp-router logged:\n%s", err, s.servers[0].Log())
	}
	return report, nil
}

// perSession returns the memory cost of one session, in bytes.
func perSession(r *load.IdleReport) float64 {
	return float64(r.After-r.Before) / float64(max(r.Sessions, 1))
}

func mebi(bytes int64) float64 { return float64(bytes) / (1 << 20) }
