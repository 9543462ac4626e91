package contract

import (
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// valuePeer is a language with one of its serializations.
type valuePeer struct {
	language string
	format   wamp.Format
}

func (p valuePeer) String() string { return p.language + "-" + p.format.String() }

// valuePeers has Python's JSON twice, because only python-newest has the native libraries.
var valuePeers = []valuePeer{
	{"python", wamp.JSON}, {"python-newest", wamp.JSON}, {"python-newest", wamp.MessagePack},
	{"javascript", wamp.JSON}, {"javascript", wamp.MessagePack},
	{"go", wamp.JSON}, {"go", wamp.MessagePack}, {"go", wamp.CBOR},
}

// valueRoute is the sender and the receiver of a value.
type valueRoute struct {
	from, to valuePeer
	// inStruct is true for the parts of a Go struct, which is encoded as JSON first.
	inStruct bool
}

func (r valueRoute) uses(format wamp.Format) bool {
	return r.from.format == format || r.to.format == format || r.inStruct && format == wamp.JSON
}

const (
	// maxPortableDigits is the length of the longest integer that every JSON parser accepts.
	maxPortableDigits = 307
	// maxDigits is the length of the longest integer that clients and routers convert.
	maxDigits = 4300
)

// conversion is a change of a value that a language or a serialization forces.
type conversion struct {
	// row is the first cell of its row in the manual's table.
	row     string
	applies func(r valueRoute, sent, got tree) bool
}

const (
	conversionsPage    = "../../docs/clients.md"
	conversionsHeading = "### Forced conversions"
)

var conversions = []conversion{
	{"a float without a fraction, such as `1.0` or `-0.0`", func(r valueRoute, sent, got tree) bool {
		hasOneNumberType := r.uses(wamp.JSON) || r.from.language == "javascript" || r.to.language == "javascript"
		return hasOneNumberType && sent.Kind == "float" && got.Kind == "int" && isSameNumber(sent, got)
	}},
	{"an integer beyond 64 bits", func(r valueRoute, sent, got tree) bool {
		if !r.uses(wamp.MessagePack) || sent.Kind != "int" || sent.number().Num().IsInt64() || sent.number().Num().IsUint64() {
			return false
		}
		return hasDigits(sent, got) || got.Kind == "float" && (isSameNumber(sent, got) || printsAs(got, sent))
	}},
	{"an integer of more than 307 digits", func(r valueRoute, sent, got tree) bool {
		limit := maxDigits
		if r.from.format == wamp.CBOR && r.to.format == wamp.JSON {
			limit = maxPortableDigits
		}
		return sent.Kind == "int" && len(sent.Text) > limit && hasDigits(sent, got)
	}},
	{"text that is NUL (`\\u0000`) followed by base64", func(r valueRoute, sent, got tree) bool {
		encoded, marked := strings.CutPrefix(sent.Text, "\x00")
		data, err := base64.StdEncoding.DecodeString(encoded)
		return r.uses(wamp.JSON) && sent.Kind == "text" && marked && err == nil && got.Kind == "bytes" && got.Text == hex.EncodeToString(data)
	}},
}

func isSameNumber(a, b tree) bool {
	return a.number() != nil && b.number() != nil && a.number().Cmp(b.number()) == 0
}

// printsAs reports whether JavaScript would write a float as the digits of an integer. Routers cannot know which was meant.
func printsAs(float, integer tree) bool {
	return math.Abs(float.float()) < 1e21 && strconv.FormatFloat(float.float(), 'f', -1, 64) == integer.Text
}

func hasDigits(sent, got tree) bool { return got.Kind == "text" && got.Text == sent.Text }

// The conversions that TestValuesArriveAsSent accepts are those of the manual.
func TestManualListsConversions(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile(conversionsPage)
	must.Succeed(t, err)
	_, section, _ := strings.Cut(string(page), conversionsHeading)
	_, table, _ := strings.Cut(section, "---|\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var got, want []string
	for line := range strings.Lines(table) {
		cell, _, _ := strings.Cut(strings.TrimPrefix(line, "| "), " | ")
		got = append(got, cell)
	}
	for _, c := range conversions {
		want = append(want, c.row)
	}
	if !slices.Equal(got, want) {
		t.Errorf("%q in %s has the rows %q, want %q", conversionsHeading, conversionsPage, got, want)
	}
}

var goValuesProgram = sync.OnceValues(func() (string, error) { return goBuild("values", ".", "./programs/values") })

// valueWays maps each way in which a value travels to the name that an error gives to the value.
var valueWays = map[string]string{"argument": "args[1]", "event": "args[1]", "result": "result", "item": "result"}

// A value arrives as it was sent, or its request fails with an error that names the place in the value.
//
// Each peer runs programs/values*, which reads the values from the file VALUES. After a line of input, it exchanges each value in each
// way with each peer in PEERS. It prints "arrived" or "failed" with the id FROM/TO/WAY/INDEX, and then "done". In Python,
// a thread keeps replacing the parts of the values meanwhile.
func TestValuesArriveAsSent(t *testing.T) {
	t.Parallel()
	samples := fixedSamples()
	for _, seed := range testrun.Seeds(t, 4, 8, 100) {
		r := rand.New(rand.NewPCG(seed, 0))
		for range 10 {
			s := drawSample(r)
			s.origin = testrun.Replay(t, seed)
			samples = append(samples, s)
		}
	}
	outcomes := exchangeValues(t, samples)
	judge := valueJudge{used: map[string]bool{}}
	for _, from := range valuePeers {
		for _, to := range valuePeers {
			judge.route = valueRoute{from: from, to: to}
			judge.checkRoute(t, samples, outcomes)
		}
	}
	for _, c := range conversions {
		if !judge.used[c.row] {
			t.Errorf("no value needed the conversion of %s: remove it from the manual", c.row)
		}
	}
}

// exchangeValues runs the peers, and returns the outcome of each transfer by its id.
func exchangeValues(t *testing.T, samples []sample) map[string]event {
	t.Helper()
	f := newFixture(t)
	f.start(setup{})
	var trees []tree
	for _, s := range samples {
		trees = append(trees, s.value)
	}
	encoded, err := json.Marshal(trees)
	must.Succeed(t, err)
	file := f.write("values.json", string(encoded))
	var names []string
	for _, peer := range valuePeers {
		names = append(names, peer.String())
	}
	var programs []*process
	for _, peer := range valuePeers {
		l := languages[slices.IndexFunc(languages, func(l language) bool { return l.name == peer.language })]
		f.command, f.env = l.program(t, "values", goValuesProgram)
		env := []string{"VALUES=" + file, "PEERS=" + strings.Join(names, ","), "WAMP_SERIALIZER=" + peer.format.String()}
		programs = append(programs, f.launch(peer.format.String(), peer.String(), env...))
	}
	for _, p := range programs {
		p.first("ready", "")
	}
	for _, p := range programs {
		_, err := fmt.Fprintln(p.Input, "begin")
		must.Succeed(t, err)
	}
	for _, p := range programs {
		p.first("done", "")
	}
	outcomes := map[string]event{}
	awaitVerdict(t, func() error { // the last events may still be on their way
		for _, p := range programs {
			for _, e := range slices.Concat(p.all("arrived", ""), p.all("failed", "")) {
				outcomes[e.ID] = e
			}
		}
		if want := len(samples) * len(valueWays) * len(valuePeers) * len(valuePeers); len(outcomes) != want {
			return fmt.Errorf("%d values have arrived or failed, want %d", len(outcomes), want)
		}
		return nil
	})
	return outcomes
}

// valueJudge compares the values that were sent on a route with those that have arrived.
type valueJudge struct {
	route valueRoute
	// used has the row of each conversion that a value has needed on any route.
	used map[string]bool
}

// maxFaults limits the faults that are reported for a route. A fault usually repeats in many values.
const maxFaults = 5

func (j valueJudge) checkRoute(t *testing.T, samples []sample, outcomes map[string]event) {
	t.Helper()
	faults := 0
	for i, s := range samples {
		for way, name := range valueWays {
			id := fmt.Sprintf("%s/%s/%s/%d", j.route.from, j.route.to, way, i)
			err := j.checkOutcome(s, name, outcomes[id])
			if err == nil {
				continue
			}
			t.Errorf("%s: %v; %s", id, err, s.origin)
			faults++
			break
		}
		if faults == maxFaults {
			return
		}
	}
}

func (j valueJudge) checkOutcome(s sample, name string, outcome event) error {
	if outcome.Event == "arrived" {
		var got tree
		if err := json.Unmarshal(outcome.Result, &got); err != nil {
			return err
		}
		return j.compare(name, s.value, got)
	}
	if !s.refusable {
		return fmt.Errorf("%.200v failed with %.200q, want it to arrive", s.value, outcome.Error)
	}
	if place := name + s.place + ": "; !strings.Contains(outcome.Error, place) {
		return fmt.Errorf("the error %.200q does not name the place %q", outcome.Error, place)
	}
	return nil
}

// compare returns an error for the first difference between sent and got that the manual's table of conversions does not allow.
func (j valueJudge) compare(place string, sent, got tree) error {
	if sent.Kind == "record" {
		sent.Kind = "map"
		j.route.inStruct = j.route.from.language == "go"
	}
	sameKeys := slices.Equal(slices.Sorted(slices.Values(sent.Keys)), slices.Sorted(slices.Values(got.Keys)))
	sameScalar := sent.Text == got.Text
	if sent.Kind == "float" {
		sameScalar = math.Float64bits(sent.float()) == math.Float64bits(got.float())
	}
	if sent.Kind == got.Kind && sameScalar && sameKeys && len(sent.Items) == len(got.Items) {
		return j.compareItems(place, sent, got)
	}
	for _, c := range conversions {
		if c.applies(j.route, sent, got) {
			j.used[c.row] = true
			return nil
		}
	}
	return fmt.Errorf("%s was sent as %.200v, and arrived as %.200v", place, sent, got)
}

func (j valueJudge) compareItems(place string, sent, got tree) error {
	var faults []error
	for i, item := range sent.Items {
		if sent.Kind == "list" {
			faults = append(faults, j.compare(fmt.Sprintf("%s[%d]", place, i), item, got.Items[i]))
			continue
		}
		key := sent.Keys[i]
		faults = append(faults, j.compare(fmt.Sprintf("%s[%q]", place, key), item, got.Items[slices.Index(got.Keys, key)]))
	}
	return errors.Join(faults...)
}
