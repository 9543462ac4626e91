package figures

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

// many registers 100,000 procedures on nine replicas, measures their memory, and then starts a tenth replica.
func many(ctx context.Context, b *Bench) ([]Row, error) {
	const replicas, registrations, connections, window = 9, 100_000, 2, 50
	c, err := b.prepare(ctx, replicas+1)
	if err != nil {
		return nil, err
	}
	defer c.close()
	old, fresh := c.Replicas[:replicas], c.Replicas[replicas]
	for _, r := range old {
		if err := r.Start(); err != nil {
			return nil, err
		}
	}
	if err := c.agree(old...); err != nil {
		return nil, err
	}
	var emptyHeap, emptyRSS int64
	for _, r := range old {
		m, err := c.memory(ctx, r)
		if err != nil {
			return nil, err
		}
		emptyHeap, emptyRSS = max(emptyHeap, m.heap), max(emptyRSS, m.resident)
	}
	took, repeated, err := c.burst("figures.many.building.device", registrations, connections, window)
	if err != nil {
		return nil, err
	}
	if err := c.agree(old...); err != nil {
		return nil, err
	}
	if err := c.pause(10 * time.Second); err != nil { // Let the routers collect the burst's garbage before their memory is measured.
		return nil, err
	}
	var heap, resident int64
	for _, r := range old {
		m, err := c.memory(ctx, r)
		if err != nil {
			return nil, err
		}
		b.logf("%s: %s resident, %s heap in use", r.Name, megabytes(m.resident), megabytes(m.heap))
		heap, resident = max(heap, m.heap), max(resident, m.resident)
	}
	begun := time.Now()
	if err := fresh.Start(); err != nil {
		return nil, err
	}
	for fresh.State() == nil || !fresh.State().Ready {
		if time.Since(begun) > settleTimeout {
			return nil, fmt.Errorf("%s is not ready within %v", fresh.Name, settleTimeout)
		}
		if err := c.pause(time.Millisecond); err != nil {
			return nil, err
		}
	}
	ready := time.Since(begun)
	if err := c.agree(); err != nil {
		return nil, err
	}
	b.logf("%d registrations took %s, %d were sent again; without them: %s resident, %s heap in use; all ten agree %s after the start of the tenth", registrations, short(took), repeated,
		megabytes(emptyRSS), megabytes(emptyHeap), short(time.Since(begun)))
	return []Row{
		{"100,000 registrations on 9 replicas: memory a replica (resident, VmRSS of /proc/PID/status; the largest)", "< 110 MB", megabytes(resident), aim(resident < 110e6)},
		{"... heap in use (go_memstats_heap_inuse_bytes; the largest)", "", megabytes(heap), Met},
		{"... from the start of the process until a new replica is ready", "< 2 s", short(ready), aim(ready < 2*time.Second)},
	}, nil
}

func megabytes(n int64) string { return fmt.Sprintf("%.1f MB", float64(n)/1e6) }

// memory is the memory use of a router, in bytes. heap counts the heap spans in use, and objects only the objects
// allocated in them.
type memory struct{ resident, heap, objects int64 }

// memory returns the memory use of a replica.
func (c *cluster) memory(ctx context.Context, r *lab.Replica) (m memory, err error) {
	if m.resident, err = status(r, "VmRSS"); err != nil {
		return m, err
	}
	metrics, err := c.admin(ctx, r, "/metrics")
	if err != nil {
		return m, err
	}
	wanted := map[string]*int64{"go_memstats_heap_inuse_bytes": &m.heap, "go_memstats_heap_alloc_bytes": &m.objects}
	for line := range strings.Lines(metrics) {
		if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); wanted[name] != nil {
			v, err := strconv.ParseFloat(value, 64)
			if err != nil {
				return m, err
			}
			*wanted[name] = int64(v)
		}
	}
	return m, nil
}

// status returns the named size from a replica's /proc/PID/status, in bytes. See proc(5).
func status(r *lab.Replica, name string) (int64, error) {
	pid := r.PID()
	if pid == 0 {
		return 0, fmt.Errorf("%s has ended", r.Name)
	}
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(string(content)) {
		if rest, ok := strings.CutPrefix(line, name+":"); ok {
			kib, err := strconv.ParseInt(strings.Fields(rest)[0], 10, 64)
			return kib << 10, err
		}
	}
	return 0, fmt.Errorf("%s has ended", r.Name)
}

// admin fetches a page from the administration port of a replica.
func (c *cluster) admin(ctx context.Context, r *lab.Replica, path string) (string, error) {
	host, _, err := net.SplitHostPort(r.Address)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+net.JoinHostPort(host, "9090")+path, nil)
	if err != nil {
		return "", err
	}
	over := http.Client{Transport: &http.Transport{DialContext: c.Dial, DisableKeepAlives: true}}
	response, err := over.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s of %s: %s", path, r.Name, response.Status)
	}
	return string(body), err
}

// idle measures the traffic between nine idle replicas.
func idle(ctx context.Context, b *Bench) ([]Row, error) {
	const replicas, counted = 9, 30 * time.Second
	c, err := b.cluster(ctx, replicas)
	if err != nil {
		return nil, err
	}
	defer c.close()
	if err := c.pause(5 * time.Second); err != nil {
		return nil, err
	}
	var before []traffic
	for _, r := range c.Replicas {
		t, err := sent(r)
		if err != nil {
			return nil, err
		}
		before = append(before, t)
	}
	begun := time.Now()
	if err := c.pause(counted); err != nil {
		return nil, err
	}
	var most, sum, packets float64
	for i, r := range c.Replicas {
		t, err := sent(r)
		if err != nil {
			return nil, err
		}
		seconds := time.Since(begun).Seconds()
		rate := float64(t.bytes-before[i].bytes) / seconds
		most, sum, packets = max(most, rate), sum+rate, packets+float64(t.packets-before[i].packets)/seconds
	}
	b.logf("each sends %.0f packets/s", packets/replicas)
	return []Row{{"9 idle replicas, gossip and links: what each sends, IP headers included (the most; /proc/PID/net/dev)", "< 10 kB/s",
		fmt.Sprintf("%.1f kB/s, mean %.1f kB/s", most/1000, sum/replicas/1000), aim(most < 10_000)}}, nil
}

type traffic struct{ bytes, packets int64 }

// sent returns the traffic that a replica has sent on its interface to the other replicas.
func sent(r *lab.Replica) (t traffic, err error) {
	content, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/dev", r.PID()))
	if err != nil {
		return t, err
	}
	for line := range strings.Lines(string(content)) {
		name, rest, ok := strings.Cut(strings.TrimSpace(line), ":")
		if fields := strings.Fields(rest); ok && name == "wamp0" && len(fields) > 9 {
			t.bytes, _ = strconv.ParseInt(fields[8], 10, 64)
			t.packets, _ = strconv.ParseInt(fields[9], 10, 64)
			return t, nil
		}
	}
	return t, fmt.Errorf("%s has no interface wamp0", r.Name)
}
