package clientcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
	"github.com/wamp-operator/wamp-operator/router/client"
)

// maxTopRows is the maximum number of rows in the topic table and the procedure table of "top".
const maxTopRows = 15

// topic holds the event count and rate that "top" has observed for one topic.
type topic struct {
	URI    string  `json:"topic"`
	Rate   float64 `json:"eventsPerSecond"`
	Events uint64  `json:"events"`

	previousEvents uint64
}

// WatchCalls starts to sample call statistics for "top": of the whole realm or, if uri is set, of that procedure and its
// callees, or of the service with that name. It returns nil if no admin addresses are configured.
type WatchCalls func(cmd *cobra.Command, uri string) (CallWatch, error)

// CallWatch samples call statistics from the routers' admin ports.
type CallWatch interface {
	// Next takes a sample and returns the statistics of recent calls. The result can also be marshaled as JSON.
	Next(ctx context.Context) Table
	Close()
}

// Table is a section of the output of "top" that can print itself as text.
type Table interface{ Write(w io.Writer) error }

// realmView holds the data that one refresh of "top" shows.
type realmView struct {
	Sessions       int         `json:"sessions"`
	ResponseMillis float64     `json:"answerms"`
	Procedures     []procedure `json:"procedures"`
	Topics         []topic     `json:"topics"`
	// Calls holds the call statistics. It is nil if no admin addresses are configured.
	Calls Table `json:"calls,omitempty"`
	// Note says why no topics are shown. It is empty if they are shown.
	Note string `json:"note,omitempty"`
}

// callsView is the output of "top" when it can read the admin ports but cannot join or query the realm.
type callsView struct {
	Calls Table `json:"calls"`
	// Note is the reason why sessions, topics and callees are missing.
	Note string `json:"note"`
}

func newCallsView(ctx context.Context, calls CallWatch, cause error) *callsView {
	return &callsView{Calls: calls.Next(ctx), Note: "no sessions or topics are shown: " + cause.Error()}
}

// Write implements Table.
func (v *callsView) Write(w io.Writer) error {
	fmt.Fprintf(w, "%s\n\n", sanitize(v.Note))
	return v.Calls.Write(w)
}

// eventCounter counts events by topic.
type eventCounter struct {
	mu     sync.Mutex
	topics map[string]*topic
	// since is the start of the current measuring period. Rates use the elapsed time, because a slow router or terminal can
	// delay a refresh beyond its interval.
	since time.Time
}

func topCommand(t *commandEnv, name string) *cobra.Command {
	every, refreshes := time.Duration(0), 0
	cmd := &cobra.Command{
		Use:   "top [PROCEDURE | SERVICE]",
		Short: "Watch a realm: its sessions, the busiest topics, procedures and their callees",
		Long: `Shows the number of sessions, the router's response time, the busiest topics and the procedures with
the fewest callees. It subscribes to all topics, so every event of the realm is sent to this machine.

With --admin it also shows the calls of the declared procedures in the last 30 seconds. These need no
log-in: if top cannot join the realm, it shows only the calls.

With a procedure it shows only the calls of that procedure and of each of its callees, the slowest
first. With the name of a WampService it shows only the calls of that service's procedures. In both
cases it does not join the realm.`,
		Example: `  ` + name + ` top
  ` + name + ` top --count 1 -o json`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if every <= 0 {
				return fmt.Errorf("--every %v: write a duration above 0", every)
			}
			calls, err := t.watchCalls(cmd, strings.Join(args, ""))
			if err != nil {
				return err
			}
			if calls != nil {
				defer calls.Close()
			}
			if len(args) > 0 {
				return t.refresh(cmd, every, refreshes, func() (Table, error) { return calls.Next(cmd.Context()), nil })
			}
			c, err := t.connectLongLived(cmd)
			if err != nil && calls != nil {
				return t.refresh(cmd, every, refreshes, func() (Table, error) { return newCallsView(cmd.Context(), calls, err), nil })
			}
			if err != nil {
				return err
			}
			defer c.Close()
			w := eventCounter{topics: map[string]*topic{}, since: time.Now()}
			note := w.subscribe(cmd.Context(), c, t.timeout)
			return t.refresh(cmd, every, refreshes, func() (Table, error) {
				v, err := t.readRealmView(cmd, c)
				if err != nil && calls != nil {
					return newCallsView(cmd.Context(), calls, err), nil
				}
				if err != nil {
					return nil, err
				}
				v.Topics = w.rates()
				v.Note = note
				if calls != nil {
					v.Calls = calls.Next(cmd.Context())
				}
				return v, nil
			})
		},
	}
	cmd.Flags().DurationVar(&every, "every", 2*time.Second, "refresh interval")
	cmd.Flags().IntVar(&refreshes, "count", 0, "exit after this many refreshes")
	t.timeoutFlag(cmd)
	return cmd
}

func (env *commandEnv) watchCalls(cmd *cobra.Command, uri string) (CallWatch, error) {
	switch {
	case env.calls != nil:
		return env.calls(cmd, uri)
	case uri != "":
		return nil, errors.New("this program cannot show the calls of a procedure")
	}
	return nil, nil
}

// refresh calls fetch periodically and prints the result. It stops after the given number of times or, if times is 0, when
// the command is interrupted.
func (env *commandEnv) refresh(cmd *cobra.Command, every time.Duration, times int, fetch func() (Table, error)) error {
	out := cmd.OutOrStdout()
	tick := time.NewTicker(every)
	defer tick.Stop()
	for seen := 0; times == 0 || seen < times; seen++ {
		select {
		case <-cmd.Context().Done():
			return nil
		case <-tick.C:
		}
		screen, err := fetch()
		switch {
		case cmd.Context().Err() != nil:
			return nil
		case err != nil:
		case env.output.isStructured():
			err = env.output.print(out, screen)
		default:
			if terminal.IsTerminal(out) {
				fmt.Fprint(out, clearScreen)
			}
			err = screen.Write(out)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// subscribe subscribes to all topics. It returns a note for the user if that fails, and otherwise "".
func (ec *eventCounter) subscribe(ctx context.Context, c *client.Client, timeout time.Duration) string {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	_, err := c.Subscribe(ctx, "", ec.onEvent, client.SubscribeOptions{Match: client.MatchPrefix, NoResume: true}.Options())
	if err != nil {
		return "no topics are shown: " + err.Error()
	}
	return ""
}

func (ec *eventCounter) onEvent(e *client.Event) {
	if strings.HasPrefix(e.Topic, "wamp.") { // skip the router's meta events
		return
	}
	ec.mu.Lock()
	defer ec.mu.Unlock()
	t := ec.topics[e.Topic]
	if t == nil {
		t = &topic{URI: e.Topic}
		ec.topics[e.Topic] = t
	}
	t.Events++
}

// rates returns the topics that had events since the previous call, the busiest first. It drops the counters of all other
// topics.
func (ec *eventCounter) rates() []topic {
	ec.mu.Lock()
	defer ec.mu.Unlock()
	elapsed := max(time.Since(ec.since), time.Microsecond) // a coarse clock may not have advanced
	ec.since = time.Now()
	all := []topic{}
	for uri, t := range ec.topics {
		if t.Events == t.previousEvents {
			delete(ec.topics, uri)
			continue
		}
		t.Rate = float64(t.Events-t.previousEvents) / elapsed.Seconds()
		t.previousEvents = t.Events
		all = append(all, *t)
	}
	slices.SortFunc(all, func(a, b topic) int { return cmp.Or(cmp.Compare(b.Rate, a.Rate), strings.Compare(a.URI, b.URI)) })
	return all
}

func (env *commandEnv) readRealmView(cmd *cobra.Command, c *client.Client) (*realmView, error) {
	ctx, cancel := env.withTimeout(cmd)
	defer cancel()
	var v realmView
	began := time.Now()
	if err := callMeta(ctx, c, &v.Sessions, "wamp.session.count"); err != nil {
		return nil, err
	}
	v.ResponseMillis = float64(time.Since(began)) / float64(time.Millisecond)
	var err error
	if v.Procedures, err = procedures(ctx, c); err != nil {
		return nil, err
	}
	slices.SortStableFunc(v.Procedures, func(a, b procedure) int { return cmp.Compare(a.Callees, b.Callees) })
	return &v, nil
}

// clearScreen is the ANSI sequence that clears the terminal and moves the cursor to the top left.
const clearScreen = "\x1b[H\x1b[2J"

// Write implements Table.
func (v *realmView) Write(w io.Writer) error {
	fmt.Fprintf(w, "%s   %s   the router answers in %s\n\n", phrase.Count(v.Sessions, "session"), phrase.Count(len(v.Procedures), "procedure"), millis(v.ResponseMillis))
	rows := [][]string{}
	for _, t := range v.Topics[:min(maxTopRows, len(v.Topics))] {
		rows = append(rows, []string{t.URI, fmt.Sprintf("%.1f", t.Rate), strconv.FormatUint(t.Events, 10)})
	}
	if v.Note != "" {
		fmt.Fprintln(w, sanitize(v.Note))
	} else if err := table(w, []string{"TOPIC", "EVENTS/S", "EVENTS"}, rows); err != nil {
		return err
	}
	fmt.Fprintln(w)
	rows = [][]string{}
	for _, p := range v.Procedures[:min(maxTopRows, len(v.Procedures))] {
		rows = append(rows, []string{p.URI, p.Match, p.Invoke, strconv.Itoa(p.Callees)})
	}
	if err := table(w, []string{"PROCEDURE", "MATCH", "INVOKE", "CALLEES"}, rows); err != nil {
		return err
	}
	if more := len(v.Procedures) - maxTopRows; more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
	fmt.Fprintln(w)
	if v.Calls != nil {
		return v.Calls.Write(w)
	}
	return nil
}
