package issuers

import (
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

func TestRefreshIsPromptAndBounded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var w Watcher
		cluster, source := types.NamespacedName{Name: "demo"}, Source{Issuer: "https://a.test"}
		w.Watch(cluster, map[Source]bool{source: true})
		for _, c := range []struct {
			issuer      string
			after, want time.Duration
		}{{source.Issuer, time.Second, refreshPause}, {source.Issuer, 20 * time.Second, 20 * time.Second}, {"https://b.test", time.Second, time.Minute}} {
			start := time.Now()
			time.AfterFunc(c.after, func() { w.Refresh(cluster, c.issuer) })
			if w.watched[source].wait(t.Context(), time.Minute); time.Since(start) != c.want {
				t.Errorf("a refresh of %s after %v: read after %v, want %v", c.issuer, c.after, time.Since(start), c.want)
			}
		}
	})
}

func TestFailureIsReportedWhileKeysExist(t *testing.T) {
	t.Parallel()
	var w Watcher
	notified, source := 0, Source{Issuer: "https://a.test"}
	w.Subscribe(func(types.NamespacedName) { notified++ })
	w.Watch(types.NamespacedName{Name: "demo"}, map[Source]bool{source: true})
	down := errors.New("down")
	for _, err := range []error{nil, down, down, nil, nil} {
		w.store(source, w.watched[source], &Keys{}, err)
	}
	if notified != 3 {
		t.Errorf("%d notifications, want one each for the keys, the failure and the recovery", notified)
	}
}

// An explicit discovery URL is used in place of the issuer's default. Azure AD B2C has one discovery document for each user
// flow, and none below its issuer.
func TestDiscoveryURL(t *testing.T) {
	t.Parallel()
	const flow = "/shop.onmicrosoft.com/B2C_1_signin/v2.0" + discoveryPath
	server, source := issuer(t, func(path, self string) (int, string) {
		switch path {
		case flow:
			return http.StatusOK, discovery(self+"/tenant/v2.0/", self+"/keys")
		case "/keys":
			return http.StatusOK, keySet(t, "a")
		}
		return http.StatusNotFound, ""
	})
	source.Issuer, source.DiscoveryURL = server.URL+"/tenant/v2.0/", server.URL+flow
	if keys, err := (&Watcher{AllowLocal: true}).read(t.Context(), source); err != nil || len(keys.Set) != 1 {
		t.Errorf("read = %+v, %v; want one key", keys, err)
	}
}
