package figures

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/testproc"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// The untouched service is the one WampService that the measured edits do not change. It runs in a separate process
// with its caller, because the 2,000 other clients of the measuring process would add delays that the routers have not
// caused.

// UntouchedFlag is the flag with which the measuring program starts a copy of itself to run the untouched service. The
// program must pass the flag's value to RunUntouched.
const UntouchedFlag = "untouched"

// untouchedOrder is the value of UntouchedFlag: the addresses of the routers of the two clients.
type untouchedOrder struct{ Callee, Caller string }

// disturbance records how a series of changes has affected the untouched service.
type disturbance struct {
	Calls, Failed, Unanswered int64
	Longest                   time.Duration
	// StoppedJobs is how often the service's background job had to stop.
	StoppedJobs int64
}

func (d *disturbance) add(other disturbance) {
	d.Calls += other.Calls
	d.Failed += other.Failed
	d.Unanswered += other.Unanswered
	d.Longest = max(d.Longest, other.Longest)
	d.StoppedJobs += other.StoppedJobs
}

// RunUntouched serves and calls the untouched service until ctx or the standard input ends. It prints a disturbance as JSON
// twice: an empty one when the service has its lease, and the result at the end.
func RunUntouched(ctx context.Context, order string) error {
	var routers untouchedOrder
	err := json.Unmarshal([]byte(order), &routers)
	if err != nil {
		return fmt.Errorf("reading -%s: %w", UntouchedFlag, err)
	}
	setup, cancelSetup := context.WithTimeout(ctx, settleTimeout)
	defer cancelSetup()
	callee, err := client.Dial(setup, client.Config{Addresses: []string{"tcp://" + routers.Callee}, Realm: realm})
	if err != nil {
		return err
	}
	defer callee.Close()
	caller, err := client.Dial(setup, client.Config{Addresses: []string{"tcp://" + routers.Caller}, Realm: realm})
	if err != nil {
		return err
	}
	defer caller.Close()
	registration, err := callee.Register(setup, untouchedURI, number(1))
	if err != nil {
		return err
	}

	var noticed disturbance
	var running sync.WaitGroup
	defer running.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	active := make(chan struct{})
	noteActive := sync.OnceFunc(func() { close(active) })
	running.Go(func() {
		// The error can be ignored, because it also shows as a stopped job in the report.
		_ = registration.WhileActive(ctx, func(job context.Context, _ *client.Lease) {
			noteActive()
			<-job.Done()
			if ctx.Err() == nil {
				noticed.StoppedJobs++
			}
		})
	})
	select {
	case <-active:
	case <-setup.Done():
		return fmt.Errorf("the untouched service has no lease after %v", settleTimeout)
	}
	running.Go(func() { keepCalling(ctx, caller, &noticed) })

	report := json.NewEncoder(os.Stdout)
	err = report.Encode(disturbance{})
	if err != nil {
		return err
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // Treat a read error like the end of the input.
		cancel()
	}()
	running.Wait()
	return report.Encode(noticed)
}

// keepCalling calls the untouched service every 10 ms until ctx ends. The last call is awaited.
func keepCalling(ctx context.Context, caller *client.Client, d *disturbance) {
	for ctx.Err() == nil {
		call, cancel := context.WithTimeout(context.WithoutCancel(ctx), answerTimeout)
		sent := time.Now()
		_, err := caller.Call(call, untouchedURI)
		d.Calls++
		d.Longest = max(d.Longest, time.Since(sent))
		if err != nil {
			d.Failed++
		}
		if call.Err() != nil {
			d.Unanswered++
		}
		cancel()
		time.Sleep(10 * time.Millisecond)
	}
}

// watch runs the untouched service during a change, with its instance at one router and a caller at the next.
func (f *fleet) watch(total *disturbance, router int, change func() error) (err error) {
	address := func(i int) string { return f.Replicas[i%len(f.Replicas)].Address }
	order, err := json.Marshal(untouchedOrder{Callee: address(router), Caller: address(router + 1)})
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.CommandContext(f.ctx, self, "-"+UntouchedFlag, string(order))
	cmd.Stderr = os.Stderr
	process, err := testproc.Start(cmd, testproc.Options{Input: true, Output: true, Launch: f.Run})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, process.Wait()) }()

	var noticed disturbance
	reports := json.NewDecoder(process.Output)
	err = reports.Decode(&noticed)
	if err != nil {
		return fmt.Errorf("starting the untouched service: %w", err)
	}
	err = errors.Join(change(), process.Input.Close(), reports.Decode(&noticed))
	total.add(noticed)
	f.bench.answered(noticed.Calls, noticed.Unanswered)
	return err
}
