package contest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	natsclient "github.com/nats-io/nats.go"

	"github.com/wamp-operator/wamp-operator/router/client"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/load"
	"github.com/wamp-operator/wamp-operator/test/bench/internal/wire"
)

const (
	quietRealm     = "quiet"
	quietProcedure = "com.example.quiet"
	quietPause     = 2 * time.Millisecond
	quietTimeout   = 10 * time.Second
)

// neighborRealms returns the documents of the busy realm and the quiet one. The busy realm has an event history only
// for the load Replays.
func neighborRealms(busyLoad string) string {
	const realm = `---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: %s}
spec:
  clusterRef: {name: bench}
  realm: %[1]s
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]}]
`
	documents := fmt.Sprintf(realm, quietRealm) + fmt.Sprintf(realm, wire.Realm)
	if busyLoad == load.Replays {
		documents += fmt.Sprintf("  eventHistory: [{uri: %s, limit: %d}]\n", wire.Topic, 2*load.MissedEvents)
	}
	return documents
}

// neighborRounds holds the measurements of the neighbors workload in milliseconds, one for each round.
type neighborRounds struct {
	during, before []float64 // latency of the quiet realm's slowest call, during and before the load
	burst          []float64 // the duration of the load
}

// neighbors prints how long the load of one realm delays the calls of another on the same link.
func (cfg Config) neighbors(ctx context.Context) error {
	servers := slices.DeleteFunc([]string{Ours, Baseline, NATS}, func(name string) bool {
		return !cfg.Entries.MatchString(name) || name == Baseline && cfg.Baseline == ""
	})
	fmt.Fprint(cfg.Out, "\nneighbors: the slowest call of another realm between the same two servers\n\n")
	fmt.Fprintf(cfg.Out, "| load | server | slowest call | in the worst round | without the load | the load takes |\n|%s\n", strings.Repeat("---|", 6))
	for _, busyLoad := range []string{load.Replays, load.LargeResults, load.CompressedEvents} {
		cfg.busyLoad = busyLoad
		rounds := make([]neighborRounds, len(servers))
		for range cfg.Rounds {
			for i, server := range servers {
				if err := cfg.neighborRound(ctx, server, &rounds[i]); err != nil {
					return fmt.Errorf("%s, %s: %w", cfg.busyLoad, server, err)
				}
			}
		}
		for i, r := range rounds {
			fmt.Fprintf(cfg.Out, "| %s | %s | %.0f ms | %.0f ms | %.1f ms | %.0f ms |\n",
				cfg.busyLoad, servers[i], median(r.during), slices.Max(r.during), median(r.before), median(r.burst))
		}
	}
	return nil
}

// neighborRound starts two servers, and makes calls in the quiet realm while another process runs the busy load.
func (cfg Config) neighborRound(ctx context.Context, server string, rounds *neighborRounds) error {
	dir, err := os.MkdirTemp("", "bench")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	s, err := cfg.start(ctx, server, dir, 2)
	if err != nil {
		return err
	}
	defer s.stop()
	connect := connectQuietWAMP
	if server == NATS {
		connect = connectQuietNATS
	}
	ctx, disconnect := context.WithCancel(ctx)
	defer disconnect()
	call, err := connect(ctx, s)
	if err != nil {
		return err
	}
	if err := s.servers[0].Await(ctx, "pass a call on", func() bool { return call() == nil }); err != nil {
		return err
	}
	var burst load.NeighborReport
	ended := make(chan error, 1)
	go func() {
		ended <- generate(ctx, load.NeighborSpec{Load: cfg.busyLoad, NATS: server == NATS, Addresses: s.address}, &burst, "neighbor")
	}()
	var calls []timedCall
	for len(ended) == 0 && err == nil {
		began := time.Now()
		err = call()
		calls = append(calls, timedCall{began, time.Now()})
		time.Sleep(quietPause)
	}
	if err := errors.Join(err, <-ended); err != nil {
		return err
	}
	rounds.during = append(rounds.during, slowest(calls, func(c timedCall) bool {
		return c.ended.After(burst.Began) && c.began.Before(burst.Ended)
	}))
	rounds.before = append(rounds.before, slowest(calls, func(c timedCall) bool {
		return c.began.After(burst.Began.Add(-load.Lull)) && c.ended.Before(burst.Began)
	}))
	rounds.burst = append(rounds.burst, micros(burst.Ended.Sub(burst.Began))/1000)
	return nil
}

type timedCall struct{ began, ended time.Time }

// slowest returns the milliseconds of the slowest selected call.
func slowest(calls []timedCall, selected func(timedCall) bool) float64 {
	var longest time.Duration
	for _, c := range calls {
		if selected(c) {
			longest = max(longest, c.ended.Sub(c.began))
		}
	}
	return micros(longest) / 1000
}

// connectQuietWAMP returns a function that calls from the first router to the second. Its clients end with ctx.
func connectQuietWAMP(ctx context.Context, s *serverSet) (func() error, error) {
	var clients []*client.Client
	for _, address := range s.address[wire.Raw] {
		c, err := client.Dial(ctx, client.Config{Addresses: []string{"tcp://" + address}, Realm: quietRealm})
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, c.Close)
		clients = append(clients, c)
	}
	_, err := clients[1].Register(ctx, quietProcedure, func(context.Context, *client.Invocation) (any, error) { return nil, nil })
	return func() error {
		ctx, cancel := context.WithTimeout(ctx, quietTimeout)
		defer cancel()
		_, err := clients[0].Call(ctx, quietProcedure)
		return err
	}, err
}

// connectQuietNATS is like connectQuietWAMP, for nats-server. Its clients use the same NATS account as the busy load,
// so they share its route between the servers.
func connectQuietNATS(ctx context.Context, s *serverSet) (func() error, error) {
	var clients []*natsclient.Conn
	for _, address := range s.address[wire.NATS] {
		c, err := natsclient.Connect("nats://"+address, natsclient.NoReconnect())
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, c.Close)
		clients = append(clients, c)
	}
	// If Respond fails, the caller's request times out and reports that.
	_, err := clients[1].Subscribe(quietProcedure, func(m *natsclient.Msg) { _ = m.Respond(nil) })
	return func() error {
		_, err := clients[0].Request(quietProcedure, nil, quietTimeout)
		return err
	}, err
}
