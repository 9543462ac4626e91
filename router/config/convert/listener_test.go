package convert

import (
	"fmt"
	"strings"
	"testing"
)

func TestPingTimeoutBecomesKeepAlive(t *testing.T) {
	for _, x := range []struct {
		interval, timeout int
		want              string
		hint              bool
	}{{10_000, 5_000, "5s", false}, {10_000, 20_000, "10s", false}, {10_000, 60_000, "10s", true}, {10_000, 0, "10s", false}} {
		transport := fmt.Sprintf(`{"type": "websocket", "endpoint": {"type": "tcp", "port": 8080},
			"options": {"auto_ping_interval": %d, "auto_ping_timeout": %d}}`, x.interval, x.timeout)
		result, docs := converted(t, node(`{"name": "anonymous"}`, transport, ""))
		hinted := strings.Contains(strings.Join(result.Hints, " "), "auto_ping_timeout")
		if got := docs.Cluster.Spec.Limits.KeepAlive.Duration.String(); got != x.want || hinted != x.hint {
			t.Errorf("case %+v: got keepAlive %s and the hints %q", x, got, result.Hints)
		}
	}
}
