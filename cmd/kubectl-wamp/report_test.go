package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
)

const password = "hunter2"

// unpack returns the files of an archive by their names, without its folder.
func unpack(t *testing.T, archive []byte) map[string]string {
	t.Helper()
	zip, err := gzip.NewReader(bytes.NewReader(archive))
	if err != nil {
		t.Fatal(err)
	}
	files := map[string]string{}
	for r := tar.NewReader(zip); ; {
		head, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		text, err := io.ReadAll(r)
		if err != nil {
			t.Fatal(err)
		}
		folder, name, _ := strings.Cut(head.Name, "/")
		if folder != "wamp-report-shop-demo-20261123T031400Z" {
			t.Errorf("%s is in the folder %s, want wamp-report-shop-demo-20261123T031400Z", name, folder)
		}
		files[name] = string(text)
	}
}

// newReportPlugin returns a plugin for a fake Kubernetes with events, logs, and passwords in the places where users commonly put them.
func newReportPlugin(t *testing.T, forbidden bool) *plugin {
	t.Helper()
	event := func(name, of string) *corev1.Event {
		return &corev1.Event{Namespace: "shop", Name: name, Reason: "Pulled", Message: "about " + of,
			InvolvedObject: corev1.ObjectReference{Kind: "Pod", Namespace: "shop", Name: of}}
	}
	p := newFakePlugin(t, interceptor.Funcs{}, event("one", "demo-0"), event("two", "database-0"))
	connect := p.connect
	p.connect = func(p *plugin) (*kubeSession, error) {
		s, err := connect(p)
		s.version = func(context.Context) ([]byte, error) { return []byte(`{"gitVersion":"v1.37.2"}`), nil }
		s.logs = func(_ context.Context, _, pod string, options *corev1.PodLogOptions) (io.ReadCloser, error) {
			if forbidden {
				return nil, errors.New("you may not read logs")
			}
			return io.NopCloser(strings.NewReader("log of " + pod + " " + options.Container + "\n")), nil
		}
		return s, err
	}
	s, err := p.connect(p)
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.Get(t.Context(), types.NamespacedName{Namespace: "shop", Name: "demo"})
	if err != nil {
		t.Fatal(err)
	}
	c.Spec.Pod.Env = []corev1.EnvVar{{Name: "PASSWORD", Value: password}}
	c.Annotations = map[string]string{"kubectl.kubernetes.io/last-applied-configuration": password}
	var pod corev1.Pod
	if err := s.Client.Get(t.Context(), client.ObjectKey{Namespace: "shop", Name: "demo-0"}, &pod); err != nil {
		t.Fatal(err)
	}
	pod.Spec.Containers = []corev1.Container{{Name: "router", Env: c.Spec.Pod.Env}}
	for _, o := range []client.Object{c, &pod} {
		if err := s.Client.Update(t.Context(), o); err != nil {
			t.Fatal(err)
		}
	}
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: "router", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
	if err := s.Client.Status().Update(t.Context(), &pod); err != nil {
		t.Fatal(err)
	}
	return p
}

// The report archive contains everything that a support case needs, and no secret.
func TestReport(t *testing.T) {
	file := filepath.Join(t.TempDir(), "report.tar.gz")
	if out, err := run(newReportPlugin(t, false), "report", "demo", "-f", file); err != nil || !strings.Contains(out, file) {
		t.Fatalf("report returned %v, want success and the file's name in the output: %s", err, out)
	}
	archive, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	files := unpack(t, archive)
	for name, want := range map[string]string{
		"status.txt":                   "WampCluster shop/demo is Ready",
		"procedures.txt":               "com.example.add",
		"versions.txt":                 "wamp-operator:1.5.0",
		"kubernetes.json":              "v1.37.2",
		"events.txt":                   "about demo-0",
		"resources/wampcluster.yaml":   "1 router acts as one dealer.",
		"resources/wamprealm.yaml":     "realm: realm1",
		"resources/wampprocedure.yaml": "uri: com.example.subtract",
		"resources/deployment.yaml":    "name: wamp-operator",
		"routers/demo-0/state.json":    `"session": 42`,
		"routers/demo-0/links.json":    "demo-0",
		"logs/shop/demo-0/router.log":  "log of demo-0 router",
	} {
		if !strings.Contains(files[name], want) {
			t.Errorf("%s has no %q:\n%s", name, want, files[name])
		}
	}
	for name, text := range files {
		if strings.Contains(text, password) || strings.Contains(text, "kind: Secret") {
			t.Errorf("a secret is in %s:\n%s", name, text)
		}
	}
	if strings.Contains(files["events.txt"], "database") || files["missing.txt"] != "" {
		t.Errorf("want no events of the database and nothing missing; events.txt:\n%s\nmissing.txt:\n%s", files["events.txt"], files["missing.txt"])
	}
	if _, err := run(newReportPlugin(t, false), "report", "demo", "-f", file); !errors.Is(err, os.ErrExist) {
		t.Errorf("report to an existing file returned %v, want os.ErrExist", err)
	}
}

func TestReportCountsRepeatedEvents(t *testing.T) {
	p := newReportPlugin(t, false)
	s, err := p.connect(p)
	if err != nil {
		t.Fatal(err)
	}
	for want, event := range map[string]*corev1.Event{"5x": {Count: 5}, "7x": {Series: &corev1.EventSeries{Count: 7}}} {
		event.ObjectMeta = metav1.ObjectMeta{Namespace: "shop", Name: want}
		event.InvolvedObject = corev1.ObjectReference{Kind: "WampCluster", Namespace: "shop", Name: "demo"}
		if err := s.Client.Create(t.Context(), event); err != nil {
			t.Fatal(err)
		}
		out, err := run(p, "report", "demo", "-f", "-")
		if err != nil {
			t.Fatal(err)
		}
		if events := unpack(t, []byte(out))["events.txt"]; !strings.Contains(events, want) {
			t.Errorf("events.txt lacks %s:\n%s", want, events)
		}
	}
}

// The report lists the items that the user may not read in missing.txt, and contains the rest.
func TestReportWithFewRights(t *testing.T) {
	out, err := run(newReportPlugin(t, true), "report", "demo", "-f", "-")
	if err != nil {
		t.Fatal(err)
	}
	files := unpack(t, []byte(out))
	if !strings.Contains(files["missing.txt"], "logs/shop/demo-0/router: you may not read logs") || files["status.txt"] == "" {
		t.Errorf("want a status.txt, and the router's log listed in missing.txt:\n%s", files["missing.txt"])
	}
}
