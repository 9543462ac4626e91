package view

import (
	"fmt"
	"strings"
	"testing"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// evidenceOf returns the evidence of a cluster with one router for each letter:
//
//	S  serves, and its problems were read
//	u  serves, and its problems were not read
//	e  has claimed to serve, and then did not look for problems
//	f  does not answer, and is linked to the others
//	x  does not answer, and the others have lost it
//	m  is in a minority with the other routers that answer
//	s  is starting
func evidenceOf(routers string) *Evidence {
	e := &Evidence{Replicas: len(routers), States: map[string]*v1alpha1.RouterReplicaState{}, Problems: map[string]*Problems{}}
	var members, lost []string
	for i, letter := range routers {
		if letter == 'x' {
			lost = append(lost, fmt.Sprint("r", i))
		} else {
			members = append(members, fmt.Sprint("r", i))
		}
	}
	for i, letter := range routers {
		name := fmt.Sprint("r", i)
		if letter == 'f' || letter == 'x' {
			e.Silent = append(e.Silent, name)
			continue
		}
		e.States[name] = &v1alpha1.RouterReplicaState{
			Replica: name, Members: members, Unreached: lost, Ready: strings.ContainsRune("Sue", letter), Minority: letter == 'm',
		}
		if letter != 'u' {
			e.Problems[name] = &Problems{Unevaluated: letter != 'S'}
		}
	}
	return e
}

func TestVerdict(t *testing.T) {
	for routers, want := range map[string]string{
		"SSS":   "Served",
		"SSx":   "Served",
		"SSs":   "Served",
		"SSu":   "NotKnown Whether calls are served is not known. The problems at r2 could not be read.",
		"SSf":   "NotKnown Whether calls are served is not known. The problems at r2 could not be read.",
		"exx":   "NotKnown Whether calls are served is not known. The problems at r0 could not be read.",
		"xxx":   "NotKnown Whether calls are served is not known. No router answers.",
		"sxx":   "NotKnown Whether calls are served is not known. No answer from r1, r2",
		"sss":   "NotServed Nothing is served: no router is ready.",
		"mxx":   "NotServed Nothing is served: 1 of 3 routers is no majority. Missing: r1, r2.",
		"xmxmx": "NotServed Nothing is served: 2 of 5 routers are no majority. Missing: r0, r2, r4.",
	} {
		verdict := evidenceOf(routers).Verdict()
		if got := fmt.Sprintf("%s %s %s", verdict.Serving, verdict.Headline, verdict.Text); !strings.HasPrefix(got, want) {
			t.Errorf("%s: the verdict is %q, want %q", routers, got, want)
		}
	}
}
