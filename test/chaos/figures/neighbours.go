package figures

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/wamp"
	"github.com/wamp-operator/wamp-operator/test/chaos/client"
	"github.com/wamp-operator/wamp-operator/test/chaos/lab"
)

const (
	// neighbourDelay is the target for the p99 latency of the quiet realm's calls.
	neighbourDelay = 50 * time.Millisecond
	// noiseTime is the time limit for each load of the noisy realm. Unfinished work is then cut off.
	noiseTime = 30 * time.Second
)

// neighbours measures a quiet realm while another realm generates each load in noises, at its normal size and at ten
// times that size. Each measurement has a new cluster.
func neighbours(ctx context.Context, b *Bench) (rows []Row, err error) {
	for i, n := range noises {
		for _, size := range []int{n.size, 10 * n.size} {
			what := fmt.Sprintf(n.what, grouped(int64(size)))
			if !strings.Contains(what, b.Noises) {
				continue
			}
			row, err := measureNoise(ctx, b, i, size)
			row.What = "a quiet realm beside " + what
			if err != nil {
				return rows, fmt.Errorf("%s: %w", row.What, err)
			}
			b.logf("%s: %s", row.What, row.Measured)
			rows = append(rows, row)
		}
	}
	return rows, nil
}

func measureNoise(ctx context.Context, b *Bench, noise, size int) (Row, error) {
	row := Row{Aim: "no error; calls p99 < 50 ms", Verdict: Broken}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	c, err := started(b.prepareLab(ctx, lab.Config{Replicas: 3, Documents: neighbourDocuments(), Limits: noises[noise].limits, Pprof: true}))
	if err != nil {
		return row, err
	}
	defer c.close()
	calls, err := c.startBackgroundCalls()
	if err != nil {
		return row, err
	}
	stopVisits := c.visit()
	cutOff, noiseErr := c.makeNoise(noise, size)
	if err := c.pause(3 * time.Second); err != nil { // Keep measuring while the routers remove the noisy clients.
		return row, err
	}
	visits, visitErr := stopVisits()
	waits, callErr := calls.stopCalls(c, b)
	if err := errors.Join(noiseErr, visitErr, callErr); err != nil {
		row.Measured = strings.ReplaceAll(err.Error(), "\n", "; ")
		return row, ctx.Err()
	}
	row.Measured = fmt.Sprintf("calls %s; log-in, REGISTER and SUBSCRIBE at most %s", waits, short(visits.at(1)))
	if noises[noise].throttled {
		row.Measured += "; calls between the other two routers " + calls.apart.String()
		row.Aim += " between the other two routers"
		waits = calls.apart // Exclude the throttled router, whose calls the kernel delays.
	}
	if cutOff {
		row.Measured += fmt.Sprintf("; the noise was cut off after %v", noiseTime)
	}
	row.Verdict = aim(waits.at(.99) < neighbourDelay)
	return row, nil
}

// makeNoise runs one load of the noisy realm until it is done or noiseTime is over, and then ends its clients together.
func (c *cluster) makeNoise(noise, size int) (cutOff bool, err error) {
	if noises[noise].throttled {
		lift, limitErr := limitCPU(c.Replicas[0].PID())
		if limitErr != nil {
			return false, fmt.Errorf("setting a CPU limit: %w", limitErr)
		}
		defer func() { err = errors.Join(err, lift()) }()
	}
	process, err := c.startNoise(noise, size)
	if err != nil {
		return false, err
	}
	defer process.kill()
	select {
	case err := <-process.outcome:
		return false, errors.Join(err, c.pause(time.Second)) // Measure for another second with the noisy clients still connected.
	case <-time.After(noiseTime):
		return true, nil
	}
}

// neighbourDocuments returns the documents of the quiet realm, which is the usual open realm, and of the noisy realm.
func neighbourDocuments() []any {
	noisy := openRealm()
	noisy.Name = noisyRealm
	noisy.Spec.Realm = noisyRealm

	standbys := declared("standbys", standbysURI)
	standbys.Spec.Realm = noisyRealm
	standbys.Spec.Invoke = v1alpha1.InvokeFirst
	standbys.Spec.Failover = &v1alpha1.Failover{}

	held := declared("held", heldPrefix)
	held.Spec.Realm = noisyRealm
	held.Spec.Match = v1alpha1.MatchPolicy(v1alpha1.PatternPrefix)
	held.Spec.Hold = &metav1.Duration{Duration: time.Minute}

	// Declare the quiet realm's procedures idempotent. The routers then keep copies of their calls, which compete with
	// the noisy realm for memory.
	documents := []any{openRealm(), noisy, standbys, held}
	for i := range 3 {
		quiet := declared(fmt.Sprintf("quiet-%d", i), fmt.Sprintf("figures.others.p%d", i))
		quiet.Spec.Invoke = v1alpha1.InvokeSingle
		quiet.Spec.Idempotent = new(true)
		documents = append(documents, quiet)
	}
	return documents
}

// visit connects a new client of the quiet realm every 50 ms, at each replica in turn. Each client logs in, registers
// and subscribes. stop returns how long each client took, and the first error.
func (c *cluster) visit() (stop func() (samples, error)) {
	var (
		took   samples
		failed error
		ended  sync.WaitGroup
	)
	stopping, cancel := context.WithCancel(c.ctx)
	ended.Go(func() {
		for i := 0; failed == nil && stopping.Err() == nil; i++ {
			began := time.Now()
			if err := c.visitOnce(i); err != nil {
				failed = fmt.Errorf("a new client of the quiet realm: %w", err)
			}
			took = append(took, time.Since(began))
			_ = c.pause(50 * time.Millisecond)
		}
	})
	return func() (samples, error) {
		cancel()
		ended.Wait()
		return took, failed
	}
}

func (c *cluster) visitOnce(i int) error {
	p, err := c.opened(i % len(c.Replicas))
	if err != nil {
		return err
	}
	defer p.Close()
	if err := errors.Join(p.SetDeadline(time.Now().Add(answerTimeout)), p.Join(realm, "", "")); err != nil {
		return err
	}
	uri := fmt.Sprintf("figures.visitor.n%d", i)
	return errors.Join(requestURI(p, wamp.Register, uri, nil), requestURI(p, wamp.Subscribe, uri, nil))
}

// errRefused means that the router answered a request with ERROR.
var errRefused = errors.New("refused")

// requestURI sends a REGISTER or SUBSCRIBE and waits for its answer.
func requestURI(p *client.Plain, kind wamp.MessageType, uri string, options map[string]any) error {
	if err := p.Send(&wamp.Message{Type: kind, Request: wamp.RandomID(), URI: uri, Dict: wamp.MustDict(wamp.MessagePack, options)}); err != nil {
		return err
	}
	var answer wamp.Message
	if err := p.Next(&answer); err != nil {
		return err
	}
	if answer.Type == wamp.Error {
		return fmt.Errorf("%s %w: %s", kind, errRefused, answer.URI)
	}
	return nil
}
