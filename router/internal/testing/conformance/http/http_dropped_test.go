package http_test

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
	"github.com/wamp-operator/wamp-operator/router"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/conformance/suite"
	"github.com/wamp-operator/wamp-operator/router/internal/testing/wamptest"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

const loggedRealm = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: logged}
spec:
  clusterRef: {name: dev}
  realm: logged
  http: {}
  anonymous: {role: guest}
  roles:
  - name: guest
    permissions:
    - {uri: com.example., match: prefix, allow: [publish, subscribe, call, register]}
    - {uri: wamp.session.kill_all, allow: [call]}
`

// startLogged starts a router that serves loggedRealm, and returns it with its log.
func startLogged(t *testing.T, limits v1alpha1.RouterLimits) (*router.Router, *suite.Logbook) {
	t.Helper()
	log := &suite.Logbook{}
	dev := suite.Start(t, 1, suite.Documents(t, loggedRealm), func(c *router.DevConfig) {
		c.Logger = slog.New(slog.NewTextHandler(log, nil))
		c.Configure = func(_ int, c *v1alpha1.RouterConfiguration) { c.Limits = limits }
	})
	return dev.Routers[0], log
}

func TestLogSaysWhyAnEventStreamWasEnded(t *testing.T) {
	t.Parallel()
	r, log := startLogged(t, v1alpha1.RouterLimits{})
	stream := suite.NewWeb(t, r, "logged").Listen("events/com.example.news", "")
	must.Value(wamptest.Join(t, suite.RawSocket(r), "logged", wamp.JSON).Call("wamp.session.kill_all"))
	stream.Want("", nil)
	suite.Eventually(t, "the reason in the log", func() bool {
		return log.Has("session ended by the router", "realm=logged", "no longer admits")
	})
}

func TestLogSaysWhyTheResponseToAClientThatStoppedReadingWasEnded(t *testing.T) {
	testrun.Need(t, testrun.Long) // the router allows about 15 s for reading what the sockets buffer
	t.Parallel()
	r, log := startLogged(t, v1alpha1.RouterLimits{
		WriteTimeout: &metav1.Duration{Duration: time.Second},
		OutboundSoft: new(resource.MustParse("64Ki")),
	})
	nc := must.Value(net.Dial("tcp", r.Address()))
	defer nc.Close()
	must.Value(fmt.Fprint(nc, "GET /logged/events/com.example.news HTTP/1.1\r\nHost: router\r\n\r\n"))
	must.Value(nc.Read(make([]byte, 1)))
	publisher := wamptest.Join(t, suite.RawSocket(r), "logged", wamp.JSON)
	event := strings.Repeat("x", 256<<10)
	suite.Eventually(t, "the reason in the log", func() bool {
		must.Value(publisher.Publish("com.example.news", nil, event))
		return log.Has("session ended by the router", "realm=logged", "HTTP response ended: the peer")
	})
}

func TestLogSaysWhyAnEventSourceIsPostponed(t *testing.T) {
	t.Parallel()
	r, log := startLogged(t, v1alpha1.RouterLimits{MessagesPerSecond: new(int32(1))})
	w := suite.NewWeb(t, r, "logged")
	suite.Eventually(t, "a postponed stream", func() bool {
		w.Post("publish/com.example.news", "{}")
		// With an invalid query, a request within the limit gets an error instead of an endless stream.
		return w.Send(http.MethodGet, "events/com.example.news?match=none", "", "Accept: text/event-stream").Status == http.StatusOK
	})
	suite.Eventually(t, "the reason in the log", func() bool { return log.Has("event stream postponed", "limits.messagesPerSecond") })
	if log.Has("HTTP response ended") {
		t.Errorf("complete responses are logged as ended:\n%s", log.String())
	}
}
