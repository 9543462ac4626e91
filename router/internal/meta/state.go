package meta

import (
	"strings"

	"github.com/wamp-operator/wamp-operator/internal/wampext"
	"github.com/wamp-operator/wamp-operator/router/internal/failover/election"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/internal/session"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxStateProcedures is how many of an instance's procedures are searched for the election that its state follows.
const maxStateProcedures = 1024

// failedSteps and overdueSteps map a step to the event that reports its failure, and its timeout.
var (
	failedSteps = map[wampext.StateStep]JobEventKind{
		wampext.StateLoad: LoadFailed, wampext.StateFinish: EventsMissed, wampext.StateSave: SaveFailed,
	}
	overdueSteps = map[wampext.StateStep]JobEventKind{wampext.StateFinish: EventsMissed, wampext.StateSave: SaveOverdue}
)

// keepState implements wamp.service.keep_state.
func (m *Meta) keepState(a *arguments) (result, error) {
	procedures, err := a.procedureList()
	if err != nil {
		return result{}, err
	}
	term, err := a.term("term")
	if err != nil {
		return result{}, err
	}
	m.realm.KeepState(election.StateRequest{Session: a.caller.ID, Procedures: procedures, Term: term, Listener: m.stateListener(a.caller)})
	return result{}, nil
}

func (m *Meta) stateListener(caller *session.Session) election.StateListener {
	return election.StateListener{
		Notify: func(notice wampext.StateNotice) {
			if caller.Open() {
				event := notice.Event(caller.Format())
				_ = caller.Send(&event) // it fails only if the connection has ended
			}
		},
		Failed: func(procedure registry.ProcedureKey, step wampext.StateStep) {
			m.noteJob(failedSteps[step], caller, procedure)
		},
		Overdue: func(procedure registry.ProcedureKey, step wampext.StateStep) {
			m.noteJob(overdueSteps[step], caller, procedure)
		},
	}
}

// reportState implements wamp.service.report_state.
func (m *Meta) reportState(a *arguments) (result, error) {
	name, _, _ := a.str(0, "step", true)
	report := election.StateReport{Session: a.caller.ID, Step: wampext.StateStep(strings.Clone(name))}
	if _, known := failedSteps[report.Step]; !known {
		return result{}, a.invalid("step", "must be load, finish or save")
	}
	var err error
	report.Term, err = a.term("term")
	if err != nil {
		return result{}, err
	}
	report.Failed, err = a.boolean("failed")
	if err != nil {
		return result{}, err
	}
	m.realm.ReportState(report)
	return result{}, nil
}

// term parses a keyword argument as a term. It returns 0 if the argument is omitted.
func (a *arguments) term(name string) (uint64, error) {
	v, given := a.get(keywordOnly, name)
	term, ok := v.Uint()
	if given && !ok {
		return 0, a.invalid(name, "must be a term, not %s", v.Kind())
	}
	return term, nil
}

// procedureList parses the first argument as a list of pairs of a URI and a match policy.
func (a *arguments) procedureList() (procedures []registry.ProcedureKey, err error) {
	invalid := a.invalid("procedures", "must be a list of [uri, match]")
	v, _ := a.get(0, "procedures")
	pairs, ok := v.Elements()
	if !ok {
		return nil, invalid
	}
	for pair := range pairs {
		uri, name, ok := stringPair(pair)
		match, err := wamp.ParseMatch(name)
		if !ok || err != nil {
			return nil, invalid
		}
		// A URI that cannot be registered has no election.
		if a.caller.CheckURI(uri, match) == nil {
			procedures = append(procedures, registry.ProcedureKey{Realm: a.caller.Realm, Match: match, URI: strings.Clone(uri)})
		}
		if len(procedures) == maxStateProcedures {
			break
		}
	}
	return procedures, nil
}

func stringPair(v wamp.Value) (first, second string, ok bool) {
	elements, ok := v.Elements()
	if !ok {
		return "", "", false
	}
	var pair []string
	for element := range elements {
		text, isText := element.Str()
		if !isText || len(pair) == 2 {
			return "", "", false
		}
		pair = append(pair, text)
	}
	if len(pair) != 2 {
		return "", "", false
	}
	return pair[0], pair[1], true
}
