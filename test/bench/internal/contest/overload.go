package contest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/loadgen"
)

const (
	// overloadWarmup is long enough for the waiting time to reach the calls' timeout, even at the smallest overload.
	overloadWarmup = 6 * poolTimeout
	// overloadWindow is how long the successful calls are counted.
	overloadWindow = 5 * time.Second
)

// overloads are the offered loads, as multiples of the pool's capacity.
var overloads = []float64{0.5, 1.2, 1.5, 2, 5, 10}

// balancer is one of the compared load balancers, with its results.
type balancer struct {
	name  string
	style string // attributes of the line in SVG
	start func(ctx context.Context, dir string, p *pool) error
	// shares has the successful calls at each of the overloads, in percent of the pool's capacity.
	shares []float64
}

// overload offers the same calls to the same workers behind three routers and behind HAProxy, and prints how many succeed.
func (cfg Config) overload(ctx context.Context) error {
	if _, err := exec.LookPath("haproxy"); err != nil {
		fmt.Fprintln(cfg.Out, "\nOverload is not compared: haproxy is not in PATH")
		return nil
	}
	queue := fmt.Sprintf(", queue: {timeout: %v}", poolWait)
	balancers := []*balancer{
		{name: "roundrobin with queue", style: `stroke="#2a7ab0" stroke-width="6"`, start: cfg.behindRouters("roundrobin", queue)},
		{name: "random with queue", style: `stroke="#8fd0f5" stroke-width="3"`, start: cfg.behindRouters("random", queue)},
		{name: "HAProxy", style: `stroke="black" stroke-width="1.5" stroke-dasharray="6 4"`, start: behindHAProxy},
		{name: "roundrobin without queue", style: `stroke="#d9822b" stroke-width="3"`, start: cfg.behindRouters("roundrobin", "")},
	}
	if err := measureOverloads(ctx, balancers); err != nil {
		return err
	}
	fmt.Fprintf(cfg.Out, "\noverload: successful calls, as a share of the capacity of %d workers; a call takes %v, may wait %v, and times out after %v\n\n",
		poolWorkers, poolWork, poolWait, poolTimeout)
	fmt.Fprint(cfg.Out, "| offered load |")
	for _, load := range overloads {
		fmt.Fprintf(cfg.Out, " %g |", load)
	}
	fmt.Fprintf(cfg.Out, "\n|%s\n", strings.Repeat("---|", 1+len(overloads)))
	for _, b := range balancers {
		fmt.Fprintf(cfg.Out, "| %s |", b.name)
		for _, share := range b.shares {
			fmt.Fprintf(cfg.Out, " %.0f %% |", share)
		}
		fmt.Fprintln(cfg.Out)
	}
	if cfg.Chart == "" {
		return nil
	}
	return os.WriteFile(filepath.Join(filepath.Dir(cfg.Chart), "overload.svg"), []byte(overloadChart(balancers)), 0o644)
}

// measureOverloads measures the share of successful calls for each balancer and load. The workers only sleep, so all
// balancers are measured at the same time.
func measureOverloads(ctx context.Context, balancers []*balancer) (err error) {
	root, err := os.MkdirTemp("", "bench")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(root)) }()
	pools := make([]pool, len(balancers))
	for i, b := range balancers {
		dir, err := os.MkdirTemp(root, "pool")
		if err != nil {
			return err
		}
		defer pools[i].stop()
		if err := b.start(ctx, dir, &pools[i]); err != nil {
			return fmt.Errorf("%s: %w", b.name, err)
		}
		// Failed calls are results under load, so they would hide a pool that does not work at all.
		if err := pools[i].call(0); err != nil {
			return fmt.Errorf("%s: the first call failed: %w", b.name, err)
		}
	}
	for _, load := range overloads {
		var wg sync.WaitGroup
		for i, b := range balancers {
			wg.Go(func() { b.shares = append(b.shares, pools[i].offer(load)) })
		}
		wg.Wait()
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return nil
}

// offer sends calls at a multiple of the capacity, and returns the successful ones in percent of the capacity.
func (p *pool) offer(load float64) float64 {
	capacity := poolWorkers / poolWork.Seconds()
	for i := range p.workers {
		p.workers[i].dropBacklog()
	}
	var g loadgen.Generator
	defer g.Stop()
	g.CallAtRate(load*capacity, p.call)
	time.Sleep(overloadWarmup)
	before := g.Latencies().Count
	began := time.Now()
	time.Sleep(overloadWindow)
	return 100 * float64(g.Latencies().Count-before) / (capacity * time.Since(began).Seconds())
}

// overloadChart returns an SVG chart with one line for each balancer.
func overloadChart(balancers []*balancer) string {
	const left, bottom, step, perPercent = 70, 260, 90, 2
	right := left + step*(len(overloads)-1)
	var svg strings.Builder
	fmt.Fprintf(&svg, `<svg xmlns="http://www.w3.org/2000/svg" width="760" height="315" font-family="sans-serif" font-size="12">
<rect width="100%%" height="100%%" fill="white"/>
<text x="12" y="24" font-size="15">Successful calls, as a share of the workers' capacity (more is better)</text>
<text x="%d" y="%d" text-anchor="middle">offered calls, as a multiple of the capacity</text>
`, (left+right)/2, bottom+42)
	for percent := 0; percent <= 100; percent += 25 {
		y := bottom - perPercent*percent
		fmt.Fprintf(&svg, `<path d="M%d %dH%d" stroke="#ddd"/><text x="%d" y="%d" text-anchor="end">%d %%</text>`+"\n", left, y, right, left-10, y+4, percent)
	}
	for i, load := range overloads {
		fmt.Fprintf(&svg, `<text x="%d" y="%d" text-anchor="middle">%g</text>`+"\n", left+step*i, bottom+20, load)
	}
	for row, b := range balancers {
		var points []string
		for i, share := range b.shares {
			points = append(points, fmt.Sprintf("%d,%.0f", left+step*i, bottom-perPercent*share))
		}
		y := 120 + 24*row
		fmt.Fprintf(&svg, `<polyline points="%s" fill="none" %s/>`+"\n", strings.Join(points, " "), b.style)
		fmt.Fprintf(&svg, `<path d="M%d %dh30" %s/><text x="%d" y="%d">%s</text>`+"\n", right+24, y, b.style, right+62, y+4, b.name)
	}
	return svg.String() + "</svg>\n"
}
