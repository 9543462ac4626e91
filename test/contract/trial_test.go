package contract

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testproxy"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/internal/testing/testwait"
)

// programState is the situation of a program in which it practices a habit.
type programState string

const (
	starting     programState = "starting"
	connected    programState = "connected"
	routerKilled programState = "killed"
	stopping     programState = "stopping"
)

// trial takes the program of one habit through the states. It uses one process for all of them, unless the habit ends the process.
type trial struct {
	*fixture
	habit   habit
	family  string // of the program's language
	front   *testproxy.Proxy
	witness *witness
	program *process
	// turns are those of the current process.
	turns []turn
}

// turn is one practice of a habit.
type turn struct {
	name    string
	mayLose bool
	// logStart is the length that the program's log had before the turn's state began.
	logStart int
}

func newTrial(f *fixture, h habit, family string) *trial {
	f.start(setup{})
	tr := &trial{fixture: f, habit: h, family: family, front: f.startProxy(0), witness: &witness{endFeeds: make(chan struct{})}}
	tr.front.Trickle.Store(h.slowLink)
	tr.witness.join(f)
	return tr
}

func (tr *trial) run() {
	for _, step := range []struct {
		state programState
		run   func()
	}{
		{starting, tr.whileStarting},
		{connected, tr.whileConnected},
		{routerKilled, tr.whileRouterIsKilled},
		{stopping, tr.afterSIGTERM},
	} {
		if tr.habit.states != nil && !slices.Contains(tr.habit.states, step.state) {
			continue
		}
		if step.state != starting && !tr.program.Running() {
			// Otherwise the procedures of the process that has exited could pass for those of the new one.
			tr.awaitRegistered(false)
			tr.launchProgram()
		}
		step.run()
	}
}

// launchProgram starts a process, which begins the given turns before it connects.
func (tr *trial) launchProgram(turns ...string) {
	command := slices.Concat(tr.command, []string{tr.habit.name}, turns)
	env := slices.Concat(tr.env, tr.settings("program"), []string{addressEnv(tr.front.URL())}, tr.habit.env)
	tr.program = startProcess(tr.t, "the program", command, env...)
	tr.turns = nil
}

// addTurn records a turn for the judge, and returns its name.
func (tr *trial) addTurn(name string, mayLose bool, logStart int) string {
	tr.turns = append(tr.turns, turn{name: name, mayLose: mayLose, logStart: logStart})
	return name
}

// beginTurn makes the program practice its habit.
func (tr *trial) beginTurn(name string, mayLose bool, logStart int) {
	tr.t.Helper()
	_, err := fmt.Fprintln(tr.program.Input, tr.addTurn(name, mayLose, logStart))
	must.Succeed(tr.t, err)
	tr.program.first("began", name)
}

func (tr *trial) mayLose(state programState) bool { return slices.Contains(tr.habit.mayLose, state) }

func (tr *trial) whileStarting() {
	tr.front.Hold()
	tr.launchProgram("starting")
	tr.program.first("began", tr.addTurn("starting", tr.mayLose(starting), 0))
	tr.interrupt(&tr.front.Accepted)
	tr.front.Release()
	tr.judge()
}

func (tr *trial) whileConnected() {
	tr.awaitRegistered(true)
	connections := tr.front.Forwarded.Load()
	tr.beginTurn("connected", false, len(tr.program.log()))
	tr.interrupt(&tr.witness.slowCalls)
	tr.judge()
	if tr.front.Forwarded.Load() != connections {
		tr.t.Error("the program has reconnected, want it to keep its connection")
	}
}

// whileRouterIsKilled has three turns: one whose requests are lost with the router, one without a connection, and one after the outage.
// A habit that ends the process has only the first.
func (tr *trial) whileRouterIsKilled() {
	tr.awaitRegistered(true)
	logStart := len(tr.program.log())
	tr.front.Hold()
	tr.beginTurn("killed", true, logStart)
	testwait.Poll(tr.t, patience, pollInterval, "the program to send a request or end its turn", func() bool {
		return tr.front.Dropped.Load() > 0 || len(tr.program.all("ended", "killed")) > 0
	})
	tr.interrupt(&tr.front.Dropped)
	must.Succeed(tr.t, tr.routers[0].Kill())
	tr.witness.client.Close()
	if !tr.habit.exits {
		tr.beginTurn("offline", true, logStart)
		// At LEVEL=long, the outage outlasts the 10 s for which a publication waits for a connection.
		time.Sleep(testrun.ByLevel(0, 0, 11*time.Second))
	}
	tr.startRouter(0)
	must.Succeed(tr.t, tr.awaitReady(0))
	tr.witness.join(tr.fixture)
	tr.front.Release()
	tr.judge()
	if !tr.habit.exits {
		tr.awaitRegistered(true)
		tr.beginTurn("reconnected", false, len(tr.program.log()))
		tr.judge()
	}
}

// afterSIGTERM makes the program practice its habit in its last running handler.
func (tr *trial) afterSIGTERM() {
	tr.awaitRegistered(true)
	answer := make(chan error, 1)
	go func() {
		_, err := tr.witness.client.Call(tr.t.Context(), "com.app.work")
		answer <- err
	}()
	tr.program.first("working", "")
	tr.program.signal(syscall.SIGTERM)
	tr.awaitRegistered(false)
	tr.beginTurn("stopping", tr.mayLose(stopping), len(tr.program.log()))
	if tr.habit.endless {
		awaitVerdict(tr.t, func() error { return tr.expectLog(`still stopping.*streams`, 0) })
		close(tr.witness.endFeeds)
	}
	tr.awaitExit()
	tr.judge()
	if err := <-answer; err != nil && tr.habit.status == 0 {
		tr.t.Errorf("the call that was open at SIGTERM has failed: %v", err)
	}
}

// interrupt sends Ctrl-C if the habit asks for it, and repeats it as npm and node --watch do. It first waits until activity is above
// 0, which shows that the program handles signals and has begun its call.
func (tr *trial) interrupt(activity *atomic.Int64) {
	if !tr.habit.interrupted {
		return
	}
	testwait.Until(tr.t, patience, "the program's call", func() bool { return activity.Load() > 0 })
	tr.program.signal(syscall.SIGINT)
	time.Sleep(10 * time.Millisecond)
	_ = tr.program.Signal(syscall.SIGINT) // a program without a connection may have exited
}

// awaitRegistered waits until the router lists both procedures of the program, or neither.
func (tr *trial) awaitRegistered(registered bool) {
	tr.t.Helper()
	want := 0
	if registered {
		want = 2
	}
	awaitVerdict(tr.t, func() error {
		listed := slices.DeleteFunc(tr.procedures(tr.witness.client, "com.app."), func(uri string) bool {
			return uri != "com.app.work" && uri != "com.app.single"
		})
		if len(listed) != want {
			return fmt.Errorf("the router lists %q, want %d procedures", listed, want)
		}
		return nil
	})
}

func (tr *trial) awaitExit() {
	tr.t.Helper()
	testwait.Poll(tr.t, verdictTimeout, pollInterval, "the program to exit", func() bool { return !tr.program.Running() })
	want := tr.habit.status
	if slices.Contains(tr.habit.lossFails, tr.family) && tr.expectLog(tr.habit.lossLog, 0) == nil {
		want = 1
	}
	if state := tr.program.Cmd.ProcessState; state.ExitCode() != want {
		tr.t.Fatalf("in the turn %q, the program ended with %v, want the exit status %d", tr.lastTurn(), state, want)
	}
}

func (tr *trial) lastTurn() string { return tr.turns[len(tr.turns)-1].name }

// judge waits until all turns of the process have their expected outcome. It checks earlier turns again, to find late duplicates.
func (tr *trial) judge() {
	tr.t.Helper()
	if tr.habit.exits {
		tr.awaitExit()
	}
	mustLive := !tr.habit.exits && tr.lastTurn() != "stopping"
	awaitVerdict(tr.t, func() error {
		if mustLive && !tr.program.Running() {
			tr.t.Fatalf("in the turn %q, the program ended with %v, want it to go on", tr.lastTurn(), tr.program.Cmd.ProcessState)
		}
		var faults []error
		for _, turn := range tr.turns {
			if err := tr.judgeTurn(turn); err != nil {
				faults = append(faults, fmt.Errorf("in the turn %q, %w", turn.name, err))
			}
		}
		if open := tr.witness.openFeeds.Load(); open > 0 && !tr.habit.endless {
			faults = append(faults, fmt.Errorf("%d calls that the program has left are not canceled", open))
		}
		return errors.Join(faults...)
	})
}

// judgeTurn returns the fault of a turn, from what the program has printed and logged and the witness has received.
func (tr *trial) judgeTurn(turn turn) error {
	if tr.program.Running() && len(tr.program.all("ended", turn.name)) == 0 {
		return errors.New("the program still waits")
	}
	want := tr.habit.itemsOf(turn.name)
	arrived := tr.arrivals(turn.name)
	missing := slices.Clone(want)
	for _, item := range arrived {
		i := slices.Index(missing, item)
		if i < 0 {
			return fmt.Errorf("the items %q have arrived, want %q", arrived, want)
		}
		missing = slices.Delete(missing, i, i+1)
	}
	var failure string
	if failed := tr.program.all("failed", turn.name); len(failed) > 0 {
		failure = failed[0].Error
	}
	logsLoss := tr.habit.lossLog != "" && tr.expectLog(tr.habit.lossLog, turn.logStart) == nil
	// The end of the process or of a router fails the calls that are still open, whichever turn has begun them.
	mayFailLater := tr.habit.endless || tr.habit.status != 0
	switch {
	case turn.mayLose && (failure != "" || logsLoss):
		return nil
	case len(missing) > 0:
		return fmt.Errorf("the items %q are lost, and the program got the error %q", missing, failure)
	case tr.habit.fails != "" && !regexp.MustCompile(tr.habit.fails).MatchString(failure):
		return fmt.Errorf("the program got the error %q, want one that matches %q", failure, tr.habit.fails)
	case tr.habit.fails == "" && failure != "" && !mayFailLater:
		return fmt.Errorf("the program got the error %q, want none", failure)
	case tr.habit.logsOnce:
		return tr.expectLog(tr.habit.logs, 0)
	}
	return tr.expectLog(tr.habit.logs, turn.logStart)
}

// arrivals returns the items of a turn that the witness or the program has received.
func (tr *trial) arrivals(turn string) []string {
	items := tr.witness.received()
	for _, e := range tr.program.all("got", "") {
		items = append(items, e.ID)
	}
	return slices.DeleteFunc(items, func(item string) bool { return !strings.HasPrefix(item, turn+"/") })
}

// expectLog returns an error unless the program's log matches a pattern after an offset.
func (tr *trial) expectLog(pattern string, offset int) error {
	if !regexp.MustCompile(pattern).MatchString(tr.program.log()[offset:]) {
		return fmt.Errorf("the program has logged no line that matches %q", pattern)
	}
	return nil
}
