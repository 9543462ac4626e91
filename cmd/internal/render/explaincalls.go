package render

import (
	"cmp"
	"fmt"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/internal/pattern"
	"github.com/wamp-operator/wamp-operator/internal/phrase"
	"github.com/wamp-operator/wamp-operator/internal/rules/callsettings"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// maxCallGroups is the maximum number of CallSettings entries in the text output of "explain".
const maxCallGroups = 20

// CallSettings holds the effective settings for calls to a group of URIs, given the current registrations.
type CallSettings struct {
	// URIs lists the URIs as they are declared. For a pattern, the settings apply to the calls that match nothing more
	// specific.
	URIs       []string `json:"uris"`
	Idempotent bool     `json:"idempotent"`
	Hold       string   `json:"hold"`
	// Timeout and MaxAttempts are absent if they are not declared.
	Timeout     string `json:"timeout,omitempty"`
	MaxAttempts int    `json:"maxAttempts,omitempty"`
}

func (s *CallSettings) String() string {
	text := fmt.Sprintf("idempotent: %v, hold: %s, timeout: %s", s.Idempotent, s.Hold, cmp.Or(s.Timeout, "none"))
	if s.Idempotent && s.MaxAttempts > 0 {
		text += fmt.Sprintf(", maxAttempts: %d", s.MaxAttempts)
	}
	return text
}

// callSettings returns the timeout, hold and retry settings that routers apply to calls of each of the given URIs in a
// realm. URIs with equal settings are grouped into one entry.
func callSettings(c *routers.Cluster, realm string, uris []string) []CallSettings {
	declared := callsettings.NewRealm(acceptedDeclarations(c)[realm])
	registered := registrationsOf(c, realm)
	var groups []CallSettings
	positions := map[callsettings.Settings]int{}
	for _, uri := range uris {
		settings := declared.Lookup(uri, registered.lookup(uri))
		settings.Hold = declared.Lookup(uri, nil).Hold
		_, known := positions[settings]
		if !known {
			positions[settings] = len(groups)
			group := CallSettings{Idempotent: settings.Idempotent, Hold: settings.Hold.String(), MaxAttempts: settings.MaxAttempts}
			if settings.Timeout > 0 {
				group.Timeout = settings.Timeout.String()
			}
			groups = append(groups, group)
		}
		group := &groups[positions[settings]]
		group.URIs = append(group.URIs, uri)
	}
	return groups
}

func acceptedDeclarations(c *routers.Cluster) map[string][]callsettings.Declaration {
	var services []*v1alpha1.WampService
	for i := range c.Services {
		if meta.IsStatusConditionTrue(c.Services[i].Status.Conditions, v1alpha1.ConditionAccepted) {
			service := c.Services[i].DeepCopy()
			service.Default()
			services = append(services, service)
		}
	}
	var procedures []*v1alpha1.WampProcedure
	for i := range c.Procedures {
		if accepted(&c.Procedures[i]) {
			procedure := c.Procedures[i].DeepCopy()
			procedure.Default()
			procedures = append(procedures, procedure)
		}
	}
	return callsettings.Declarations(services, procedures)
}

// registrations indexes the registered procedures of one realm, for lookup by a called URI.
type registrations struct {
	exact    map[string]*callsettings.Name
	patterns pattern.Index[*callsettings.Name]
}

func registrationsOf(c *routers.Cluster, realm string) *registrations {
	all := &registrations{exact: map[string]*callsettings.Name{}}
	for key := range c.Registered() {
		name := callsettings.NameOf(key.Match, key.URI)
		switch {
		case key.Realm != realm:
		case name.Match == wamp.Exact:
			all.exact[name.URI] = &name
		default:
			all.patterns.Add(name.Match, name.URI, &name)
		}
	}
	return all
}

// lookup returns the registration to which a call of uri is routed, or nil.
func (r *registrations) lookup(uri string) *callsettings.Name {
	best, _ := r.patterns.Best(uri)
	return cmp.Or(r.exact[uri], best)
}

func describeCalls(groups []CallSettings) string {
	if len(groups) == 0 {
		return ""
	}
	var text strings.Builder
	text.WriteString("\nSettings of calls:\n")
	for i := range groups[:min(len(groups), maxCallGroups)] {
		fmt.Fprintf(&text, "  %s\n       %s\n", sanitize(phrase.AtMost(groups[i].URIs, 3)), &groups[i])
	}
	if len(groups) > maxCallGroups {
		fmt.Fprintf(&text, "  and %d more; -o yaml lists all\n", len(groups)-maxCallGroups)
	}
	return text.String()
}
