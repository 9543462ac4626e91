package conditions

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// list parses conditions that are written as "Type Status Reason".
func list(texts ...string) (out []metav1.Condition) {
	for _, text := range texts {
		f := strings.Fields(text)
		out = append(out, metav1.Condition{Type: f[0], Status: metav1.ConditionStatus(f[1]), Reason: f[2], Message: "about " + f[2]})
	}
	return out
}

// Each change of conditions causes the expected events, with their type, reason and action.
func TestEvents(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after []metav1.Condition
		want          string
	}{
		{"nothing changed", list("Ready True Ready"), list("Ready True Ready"), ""},
		{"a changed reason alone causes no event", list("Ready False NoCallee"), list("Ready False Pending"), ""},
		{"a new object is pending", nil, list("Accepted True Accepted", "Programmed False Pending", "Stalled False NotStalled", "Ready False Pending"), ""},
		{"a new object is refused", nil, list("Accepted False Conflict", "Programmed False NotAccepted", "Stalled True Conflict", "Ready False Conflict"),
			"Warning Conflict Stall"},
		{"a new object that is ready at once", nil, list("Accepted True Accepted", "Programmed True Programmed", "Stalled False NotStalled", "Ready True Ready"),
			"Normal Ready Observe"},
		{"an object becomes ready", list("Programmed False Pending", "Available True There", "Ready False Pending"), list("Programmed True Programmed", "Available True There", "Ready True Ready"),
			"Normal Ready Observe"},
		{"one of two false conditions becomes true", list("Programmed False Pending", "Available False NoCallee", "Ready False Pending"),
			list("Programmed True Programmed", "Available False NoCallee", "Ready False NoCallee"), "Normal Programmed Program"},
		{"several conditions become false for one reason", list("Programmed True Programmed", "Available True There", "Ready True Ready"),
			list("Programmed False NoRouters", "Available False NoRouters", "Ready False NoRouters"), "Warning NoRouters Observe"},
		{"conditions become false for different reasons", list("Programmed True Programmed", "Available True There", "Ready True Ready"),
			list("Programmed False Pending", "Available False NoCallee", "Ready False Pending"), "Normal Pending Observe, Warning NoCallee Observe"},
		{"a rollout begins", list("Programmed True Programmed", "Ready True Ready"), list("Programmed True Programmed", "Ready False RollingOut"),
			"Normal RollingOut Observe"},
		{"a condition of a new cluster is no longer unknown", list("Available False NoRouterReady", "Programmed Unknown NotHeardYet", "Ready False NoRouterReady"),
			list("Available False NoRouterReady", "Programmed False NoRouterReady", "Ready False NoRouterReady"), ""},
		{"another condition becomes false for a reason that was already reported", list("Programmed True Programmed", "Available False NoRouterReady", "Ready False NoRouterReady"),
			list("Programmed False NoRouterReady", "Available False NoRouterReady", "Ready False NoRouterReady"), ""},
		{"true conditions become unknown", list("Programmed True Programmed", "Ready True Ready"), list("Programmed Unknown Silent", "Ready Unknown Silent"), "Warning Silent Observe"},
		{"a new object has an unknown condition", nil, list("Ready Unknown NotHeardYet"), ""},
		{"an unknown condition becomes true", list("Ready Unknown Silent"), list("Ready True Ready"), "Normal Ready Observe"},
		{"an object is no longer stalled", list("Stalled True Refused", "Ready False Refused"), list("Stalled False NotStalled", "Ready False Starting"), "Normal NotStalled Stall"},
		{"Redundant and Progressing cause no events", list("Redundant True A", "Progressing True A"), list("Redundant False B", "Progressing False B"), ""},
		{"routers disagree", list("Consistent True Agreed", "Ready True Ready"), list("Consistent False Disagreement", "Ready False Disagreement"), "Warning Disagreement Observe"},
		{"a condition is removed", list("Available True A"), nil, ""},
	} {
		var got []string
		for _, e := range Events(c.before, c.after) {
			got = append(got, strings.Join([]string{e.Type, e.Reason, e.Action}, " "))
			if e.Note != "about "+e.Reason {
				t.Errorf("%s: note = %q, want %q", c.name, e.Note, "about "+e.Reason)
			}
		}
		if is := strings.Join(got, ", "); is != c.want {
			t.Errorf("%s: events = %q, want %q", c.name, is, c.want)
		}
	}
}

// An overlong event note is truncated at a character boundary, and is not treated as a format string.
func TestLongNote(t *testing.T) {
	recorder := events.NewFakeRecorder(1)
	Emit(recorder, &v1alpha1.WampCluster{}, nil, Event{Type: corev1.EventTypeNormal, Reason: "R", Action: "Do", Note: "100%d " + strings.Repeat("é", 5000)})
	said := <-recorder.Events
	note := said[strings.Index(said, "100"):]
	if !strings.HasPrefix(note, "100%d é") || !strings.HasSuffix(note, "é …") || len(note) > maxNote {
		t.Errorf("the note has %d bytes (%.40q … %q), want at most %d, with the original start and a whole last character", len(note), note, note[len(note)-10:], maxNote)
	}
}

func TestStalled(t *testing.T) {
	if got := Stalled(nil, IfFalse(True("A", "")), IfFalse(Unknown("B", ""))); got.IsTrue() || got.Reason != ReasonNotStalled || got.Message == "" {
		t.Errorf("Stalled = %+v, want NotStalled with a message", got)
	}
	if got := Stalled(nil, IfFalse(False("C", "do this")), IfFalse(False("D", ""))); !got.IsTrue() || got.Reason != "C" || got.Message != "do this" {
		t.Errorf("Stalled = %+v, want True with the reason and message of C", got)
	}
}
