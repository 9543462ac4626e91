package contract

import (
	"slices"
	"strconv"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

// habit is a row of the table of habits: something careless that ordinary programs do, and what their user may expect.
//
// The programs programs/habits* practice the habit once in each turn. The test begins a turn with an argument or a line of input, and
// the program prints "began", then "failed" if it got an error, and "ended". A habit sends or fetches items, named TURN/NUMBER. An item
// has arrived when the witness has received it, or the program has printed "got".
type habit struct {
	name string
	// languages are those that can have the habit. The default is all.
	languages []string
	// states are those in which a program can have the habit. The default is all.
	states []programState
	level  testrun.Level

	// items are the numbers of the items that arrive in each turn, in any order.
	items []int
	// fails matches the error that the program gets in each turn. If it is empty, the program gets none.
	fails string
	// logs matches a line that the program logs in each turn, or with logsOnce in any turn.
	logs     string
	logsOnce bool
	// mayLose lists the states besides routerKilled in which the habit can lose items, with an error or a log line.
	mayLose []programState
	// lossLog matches the log line that reports lost items to a program that gets no error.
	lossLog string
	// exits is true if the habit ends the process, and status is then its exit status.
	exits  bool
	status int
	// lossFails lists the languages in which the exit status is 1 after a line that matches lossLog.
	lossFails []string

	// slowLink is true if the outcome depends on the order of the program's messages.
	slowLink bool
	// endless is true if the habit leaves a stream open, for which a stop has to wait.
	endless bool
	// interrupted is true if the program gets Ctrl-C in each turn, and again from its parent process.
	interrupted bool
	env         []string
}

var (
	onlyPython     = []string{"python"}
	onlyJavaScript = []string{"javascript"}
	onlyGo         = []string{"go"}
	exceptPython   = []string{"javascript", "go"}
	exceptGo       = []string{"python", "javascript"}

	atStart = []programState{starting}
	atStop  = []programState{stopping}
	// beforeStop is for the habits that need a declared subscription, which a stopping service has ended.
	beforeStop = []programState{starting, connected, routerKilled}
)

const (
	// lostPublication matches the report of a lost event. Go does not learn of one, and logs only the lost connection.
	lostPublication = `(?i)publish|publication|WAMP client is retrying`
	// droppedAtStop matches the report of Python and JavaScript, which add no subscription once a stopping service has unregistered.
	droppedAtStop = "the service is stopping"
	// refusedByWitness is the error of com.witness.refuse.
	refusedByWitness = `com\.witness\.error\.full`
)

// habitTable begins with the rows that wait longest.
var habitTable = []habit{
	{
		name: "PublishesBeforeStart", languages: onlyGo, states: atStart,
		fails: "deadline exceeded", logs: "Run has not been called",
	},
	{name: "PublishesBeforeStart", languages: exceptGo, states: atStart, fails: "not started"},
	{name: "ReadsEndlessStream", items: upTo(1), endless: true},
	// With the default timeouts, a busy machine can end the connection.
	{name: "BlocksInHandler", level: testrun.Long, items: upTo(1), env: defaultTimeouts[:1]},
	// After SIGTERM, Ctrl-C is a second signal, which ends the process at once.
	{
		name: "GetsCtrlCTwice", states: []programState{starting, connected, routerKilled},
		items: upTo(1), mayLose: atStart, exits: true, interrupted: true,
	},

	// Publications
	{name: "IgnoresPublications", items: upTo(3), lossLog: lostPublication},
	{name: "AwaitsPublications", items: upTo(3)},
	{name: "ForgetsAwait", languages: onlyPython, logs: "'Service.publish' was never awaited", logsOnce: true},
	{name: "PublishesAndStops", items: upTo(1), mayLose: atStart, lossLog: lostPublication, exits: true, lossFails: exceptGo},
	{name: "PublishesInHandler", items: upTo(1), lossLog: lostPublication},
	{name: "PublishesFromThread", languages: onlyPython, items: upTo(3), mayLose: atStop, lossLog: "read_sensor"},

	// Calls and streams
	{name: "IgnoresFailingCall", languages: onlyPython, logs: "Task exception was never retrieved"},
	// An unhandled rejection ends a Node.js process.
	{name: "IgnoresFailingCall", languages: onlyJavaScript, logs: `Error.*(com\.witness|wamp)\.error`, exits: true, status: 1},
	// Python reads the arguments when the call's coroutine starts.
	{name: "ReusesArguments", languages: onlyPython, items: []int{2, 2, 2}},
	{name: "ReusesArguments", languages: exceptPython, items: upTo(3), lossLog: lostPublication},
	{name: "FansOutCalls", items: upTo(30), fails: refusedByWitness},
	{name: "BreaksFromStream", items: upTo(1)},
	{name: "AbandonsCall"},
	{name: "CallsItself", items: upTo(3)},

	// Subscriptions and registrations
	{name: "SubscribesThenCalls", items: upTo(3), slowLink: true, mayLose: atStop, lossLog: droppedAtStop},
	{name: "SwitchesTopics", items: upTo(3), slowLink: true, mayLose: atStop, lossLog: droppedAtStop},
	{name: "RegistersThenCalls", items: upTo(3), mayLose: atStop, slowLink: true},

	// Handlers
	{name: "FailsInEventHandler", items: upTo(1), logs: "handler broke", states: beforeStop},
	{name: "CallsInEventHandler", items: upTo(1), mayLose: atStop, lossLog: droppedAtStop},
	{name: "ReturnsUnencodable", fails: `wamp\.error\.`, logs: `com\.app\.single`, logsOnce: true},
	{name: "ExitsInHandler", exits: true, status: 3},
	{name: "StopsTwiceInHandler", languages: exceptGo, items: upTo(1), exits: true},
}

// upTo returns the numbers below count.
func upTo(count int) []int {
	numbers := make([]int, count)
	for n := range numbers {
		numbers[n] = n
	}
	return numbers
}

// itemsOf returns the sorted names of the items that arrive in a turn.
func (h habit) itemsOf(turn string) []string {
	var items []string
	for _, n := range h.items {
		items = append(items, turn+"/"+strconv.Itoa(n))
	}
	slices.Sort(items)
	return items
}

var goHabitsProgram = sync.OnceValues(func() (string, error) { return goBuild("habits", ".", "./programs/habits") })

// A program with a careless habit lives or exits as it should, and loses or changes nothing without an error or a log line. That holds
// while it starts, while it is connected, while its router is killed, and after SIGTERM.
func TestHabits(t *testing.T) {
	t.Parallel()
	for _, h := range habitTable {
		for _, l := range languages {
			if !testrun.AtLeast(h.level) || l.variant && !testrun.AtLeast(testrun.Long) {
				continue
			}
			if h.languages != nil && !slices.Contains(h.languages, l.family()) {
				continue
			}
			t.Run(h.name+"/"+l.name, func(t *testing.T) {
				t.Parallel()
				f := newFixture(t)
				f.command, f.env = l.program(t, "habits", goHabitsProgram)
				newTrial(f, h, l.family()).run()
			})
		}
	}
}
