package main

import (
	"bytes"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/cmd/internal/connection"
	"github.com/wamp-operator/wamp-operator/cmd/internal/kube"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testcert"
	"github.com/wamp-operator/wamp-operator/router"
	wamp "github.com/wamp-operator/wamp-operator/router/client"
)

const patience = time.Minute

const documents = `
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: realm1, namespace: shop}
spec:
  clusterRef: {name: demo}
  realm: realm1
  anonymous: {role: all}
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register, publish, subscribe]}]}]
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampRealm
metadata: {name: closed, namespace: shop}
spec:
  clusterRef: {name: demo}
  realm: closed
  roles: [{name: all, permissions: [{uri: "", match: prefix, allow: [call, register]}]}]
  principals:
  - {authid: alice, role: all, ticket: {secretRef: {name: people, key: alice}}, wampcra: {secretRef: {name: people, key: alice}}}
  - {authid: bob, role: all, ticket: {secretRef: {name: people, key: bob}}}
  - {authid: carol, role: all, ticket: {secretRef: {name: people, key: carol}}}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampProcedure
metadata: {name: resize, namespace: shop}
spec: {clusterRef: {name: demo}, realm: realm1, uri: com.example.resize, invoke: roundrobin}
---
apiVersion: wamp-operator.io/v1alpha1
kind: WampService
metadata: {name: mail, namespace: shop}
spec: {clusterRef: {name: demo}, realm: realm1, procedures: [{uri: com.mail.send}]}
---
apiVersion: v1
kind: Secret
metadata: {name: people, namespace: shop}
stringData: {alice: open sesame, bob: open barley}
`

// realmFixture is a fake Kubernetes with the WampCluster demo, whose two routers are real.
type realmFixture struct {
	*plugin
	client.WithWatch
	addresses map[string]string // the real addresses behind the pods and the Service
	mu        sync.Mutex
	dialed    []string
}

func newRealmFixture(t *testing.T, intercept interceptor.Funcs, listener *v1alpha1.RouterTLS) *realmFixture {
	t.Helper()
	file := filepath.Join(t.TempDir(), "documents.yaml")
	if err := os.WriteFile(file, []byte(documents), 0o600); err != nil {
		t.Fatal(err)
	}
	dev, err := router.StartDev(router.DevConfig{
		Replicas: 2, Listen: "127.0.0.1:0", Documents: []string{file}, Logger: slog.New(slog.DiscardHandler),
		Configure: func(_ int, cfg *v1alpha1.RouterConfiguration) { cfg.TLS = listener },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(dev.Close)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	if err := dev.Ready(ctx); err != nil {
		t.Fatal(err)
	}
	s := &realmFixture{plugin: &plugin{}, addresses: map[string]string{"demo.shop.svc:8080": dev.Routers[0].Address()}}
	demo := &v1alpha1.WampCluster{Namespace: "shop", Name: "demo"}
	if listener != nil {
		demo.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: "certificate"}
	}
	objects := []client.Object{demo}
	for i, r := range dev.Routers {
		name := fmt.Sprintf("demo-%d", i)
		s.addresses[name+":8080"], s.addresses[name+":9090"] = r.Address(), r.AdminAddress()
		pod := &corev1.Pod{Namespace: "shop", Name: name, Labels: resource.Selector("demo")}
		pod.Spec.Containers = []corev1.Container{{Name: "router", Image: "wamp-router:1.5.0"}}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
		objects = append(objects, pod)
	}
	for text := range strings.SplitSeq(documents, "\n---\n") {
		object := client.Object(&v1alpha1.WampRealm{})
		switch {
		case strings.Contains(text, "kind: Secret"):
			object = &corev1.Secret{}
		case strings.Contains(text, "kind: WampService"):
			object = &v1alpha1.WampService{}
		case strings.Contains(text, "kind: WampProcedure"):
			object = &v1alpha1.WampProcedure{}
		}
		if err := yaml.Unmarshal([]byte(text), object); err != nil {
			t.Fatal(err)
		}
		// Convert a Secret's StringData to Data, as the API server does.
		if secret, ok := object.(*corev1.Secret); ok {
			secret.Data = map[string][]byte{}
			for key, value := range secret.StringData {
				secret.Data[key] = []byte(value)
			}
		}
		objects = append(objects, object)
	}
	s.WithWatch = fake.NewClientBuilder().WithScheme(newScheme()).WithObjects(objects...).WithInterceptorFuncs(intercept).Build()
	s.connect = func(*plugin) (*kubeSession, error) {
		return &kubeSession{Source: &kube.Source{Client: s.WithWatch, Dial: s.dial}, namespace: "shop"}, nil
	}
	return s
}

func (s *realmFixture) dial(ctx context.Context, _, pod string, port int) (net.Conn, error) {
	return s.reach(ctx, "tcp", fmt.Sprintf("%s:%d", pod, port))
}

func (s *realmFixture) reach(ctx context.Context, _, address string) (net.Conn, error) {
	s.mu.Lock()
	s.dialed = append(s.dialed, address)
	s.mu.Unlock()
	to, ok := s.addresses[address]
	if !ok {
		return nil, errors.New("no such address: " + address)
	}
	return new(net.Dialer).DialContext(ctx, "tcp", to)
}

// execute runs a command, and returns its exit code and what it printed.
func (s *realmFixture) execute(ctx context.Context, args ...string) (code int, out, said string) {
	own := *s.plugin // a copy, because several commands run at once
	root := command(&own)
	var o, e bytes.Buffer
	root.SetIn(strings.NewReader(""))
	root.SetOut(&o)
	root.SetErr(&e)
	root.SetArgs(args)
	if cmd, err := root.ExecuteContextC(ctx); err != nil {
		said, code = errorTextAndCode(cmd, err)
	}
	return code, o.String(), e.String() + said
}

// The client commands work through the API server as they do in wamp.
func TestCommandsInARealm(t *testing.T) {
	s := newRealmFixture(t, interceptor.Funcs{}, nil)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	answered, heard := make(chan string, 1), make(chan string, 1)
	go func() {
		_, out, said := s.execute(ctx, "register", "demo", "com.example.add", "--realm", "realm1", "--count", "1", "-o", "json", "--", "printf", "5")
		answered <- out + said
	}()
	go func() {
		_, out, said := s.execute(ctx, "subscribe", "demo", "com.example.news", "--realm", "realm1", "--count", "1", "-o", "json")
		heard <- out + said
	}()
	for {
		code, out, said := s.execute(ctx, "call", "demo", "com.example.add", "2", "3", "--realm", "realm1")
		if code == 0 && out == "5\n" {
			break
		}
		if code != 1 || !strings.Contains(said, "no_such_procedure") {
			t.Fatalf("call exited with %d, want 1 and no_such_procedure until the callee has registered: %s%s", code, out, said)
		}
		time.Sleep(10 * time.Millisecond)
	}
	if out := <-answered; !strings.Contains(out, `"args":[2,3]`) {
		t.Errorf("register printed %s, want the arguments [2,3]", out)
	}
	for out := ""; out == ""; {
		if code, _, said := s.execute(ctx, "publish", "demo", "com.example.news", "open", "--realm", "realm1"); code != 0 {
			t.Fatalf("publish failed: %s", said)
		}
		select {
		case out = <-heard:
			if !strings.Contains(out, `"args":["open"]`) {
				t.Errorf("subscribe printed %s, want the argument open", out)
			}
		case <-time.After(10 * time.Millisecond):
		}
	}
	s.dialed = nil
	code, out, said := s.execute(ctx, "bench", "demo", "--realm", "realm1", "--callers", "2", "--duration", "300ms", "--every", "100ms")
	if code != 0 || !strings.Contains(out, ", 0 failed\n") {
		t.Errorf("bench exited with %d, want 0 and no failed calls: %s%s", code, out, said)
	}
	if all := strings.Join(s.dialed, " "); !strings.Contains(all, "demo-0:") || !strings.Contains(all, "demo-1:") {
		t.Errorf("bench connected to %s, want both routers", all)
	}
}

// The flags select the principal, and its secret is read from the Secret that the WampRealm refers to.
func TestLogins(t *testing.T) {
	forbidden := false
	s := newRealmFixture(t, interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, opts ...client.GetOption) error {
		if _, ok := o.(*corev1.Secret); ok && forbidden {
			return apierrors.NewForbidden(schema.GroupResource{Resource: "secrets"}, key.Name, errors.New("no"))
		}
		return c.Get(ctx, key, o, opts...)
	}}, nil)
	file := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(file, []byte("open sesame\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		args      string
		forbidden bool
		code      int
		want      string
	}{
		{"--realm realm1", true, 0, "1\n"},
		{"--realm closed --authid alice", false, 0, "1\n"},
		{"--realm closed --authid alice --method ticket", false, 0, "1\n"},
		{"--realm closed --authid bob", false, 0, "1\n"},
		{"--realm closed --authid alice --secret-file " + file, true, 0, "1\n"},
		{"--realm closed --authid bob --secret-file " + file, true, 3, "not accepted"},
		{"--realm closed --authid alice", true, 3, "--secret-file"},
		{"--realm closed --authid carol", false, 2, "has no key carol"},
		{"--realm closed --authid mallory", false, 2, "needs a --method"},
		{"--realm closed", false, 2, "one of alice, bob, carol"},
		{"--realm other", false, 3, "no_such_realm"},
		{"", false, 2, "--realm: closed, realm1"},
	} {
		forbidden = c.forbidden
		code, out, said := s.execute(t.Context(), append([]string{"call", "demo", "wamp.session.count"}, strings.Fields(c.args)...)...)
		if code != c.code || !strings.Contains(out+said, c.want) {
			t.Errorf("%s: code %d, want %d and %q:\n%s%s", c.args, code, c.code, c.want, out, said)
		}
	}
	for line, want := range map[string]string{
		"call":                       "CLUSTER, such as demo",
		"call demo":                  "requires at least 1 arg",
		"call dmo x":                 "it has: demo",
		"bench demo --image x":       "--image requires --job",
		"bench demo --job --size=-1": "--size is not negative",
		"register demo x":            "--value VALUE",
	} {
		if code, _, said := s.execute(t.Context(), strings.Fields(line)...); code != 2 || !strings.Contains(said, want) {
			t.Errorf("%s: exit code = %d, stderr = %q; want 2 and %q", line, code, said, want)
		}
	}
}

func TestLoginIgnoresRefusedRealms(t *testing.T) {
	s := newRealmFixture(t, interceptor.Funcs{}, nil)
	call := func(flags ...string) {
		t.Helper()
		code, _, said := s.execute(t.Context(), append([]string{"call", "demo", "wamp.session.count"}, flags...)...)
		if code != 0 {
			t.Errorf("%v: exit code = %d, want 0: %s", flags, code, said)
		}
	}
	if err := s.Delete(t.Context(), &v1alpha1.WampRealm{Namespace: "shop", Name: "closed"}); err != nil {
		t.Fatal(err)
	}
	call()

	refused := &v1alpha1.WampRealm{Namespace: "lab", Name: "copy"}
	refused.Spec = v1alpha1.WampRealmSpec{ClusterRef: v1alpha1.ClusterReference{Namespace: "shop", Name: "demo"}, Realm: "realm1"}
	refused.Status.Conditions = []metav1.Condition{{Type: v1alpha1.ConditionAccepted, Status: metav1.ConditionFalse}}
	if err := s.Create(t.Context(), refused); err != nil {
		t.Fatal(err)
	}
	call()
	call("--realm", "realm1")
}

// cluster fakes how Kubernetes runs a Job. It creates a pod, runs the program with the Secret's files, and stops the program
// when the Job is deleted.
type cluster struct {
	*realmFixture
	t       *testing.T
	deleted chan struct{}
	job     *batchv1.Job
	held    *v1alpha1.WampProcedure
	// measured is called whenever the program's measurements have been read.
	measured func()
}

// watchedWriter calls measured after each write. Every write of the Job's program is a measurement.
type watchedWriter struct {
	io.Writer
	measured func()
}

func (w watchedWriter) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	w.measured()
	return n, err
}

func newCluster(t *testing.T, listener *v1alpha1.RouterTLS) *cluster {
	c := &cluster{t: t, deleted: make(chan struct{}), measured: func() {}}
	var once sync.Once
	c.realmFixture = newRealmFixture(t, interceptor.Funcs{
		Create: func(ctx context.Context, w client.WithWatch, o client.Object, opts ...client.CreateOption) error {
			if err := w.Create(ctx, o, opts...); err != nil {
				return err
			}
			if procedure, ok := o.(*v1alpha1.WampProcedure); ok {
				c.held = procedure
			}
			job, ok := o.(*batchv1.Job)
			if !ok {
				return nil
			}
			c.job = job.DeepCopy()
			pod := &corev1.Pod{Namespace: job.Namespace, Name: job.Name + "-x", Labels: map[string]string{batchv1.JobNameLabel: job.Name}}
			pod.Status.Phase = corev1.PodRunning
			pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: benchContainer, State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}}}
			return w.Create(ctx, pod)
		},
		Delete: func(ctx context.Context, w client.WithWatch, o client.Object, opts ...client.DeleteOption) error {
			once.Do(func() { close(c.deleted) })
			return w.Delete(ctx, o, opts...)
		},
	}, listener)
	connect := c.connect
	c.connect = func(p *plugin) (*kubeSession, error) {
		s, err := connect(p)
		s.logs = c.logs
		return s, err
	}
	return c
}

// logs runs the Job's program against the test's routers, and returns its output as the pod's log.
func (c *cluster) logs(ctx context.Context, _, _ string, _ *corev1.PodLogOptions) (io.ReadCloser, error) {
	args := strings.Join(c.job.Spec.Template.Spec.Containers[0].Args, "\n")
	if volumes := c.job.Spec.Template.Spec.Volumes; len(volumes) > 0 {
		var secret corev1.Secret
		if err := c.Get(ctx, client.ObjectKey{Namespace: "shop", Name: volumes[0].Secret.SecretName}, &secret); err != nil {
			return nil, err
		}
		dir := c.t.TempDir()
		for name, content := range secret.Data {
			if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
				return nil, err
			}
		}
		args = strings.ReplaceAll(args, credentialsDir, dir)
	}
	root := &cobra.Command{Use: "wamp-router", SilenceErrors: true, SilenceUsage: true}
	var at connection.Target
	root.AddCommand(clientcmd.Commands("wamp-router", nil, func(cmd *cobra.Command, change func(*wamp.Config)) (*wamp.Client, error) {
		cfg, err := at.Config(func() (string, error) { return "", errors.New("no secret") })
		if err != nil {
			return nil, err
		}
		cfg.NetDial = c.reach
		change(&cfg)
		return connection.Dial(cmd, cfg)
	}, "bench")...)
	at.Flags(root.Commands()[0])
	r, w := io.Pipe()
	root.SetOut(watchedWriter{w, c.measured})
	root.SetErr(w)
	root.SetArgs(strings.Split(args, "\n"))
	running, stop := context.WithCancel(context.Background())
	go func() {
		defer stop()
		select {
		case <-c.deleted:
		case <-running.Done():
		}
	}()
	go func() {
		defer stop()
		if err := root.ExecuteContext(running); err != nil {
			fmt.Fprintln(w, "wamp-router:", err)
		}
		_ = w.Close()
	}()
	return r, nil
}

// expectNoJobs fails the test if a Job is left.
func (c *cluster) expectNoJobs(t *testing.T) {
	t.Helper()
	var jobs batchv1.JobList
	if err := c.List(t.Context(), &jobs); err != nil || len(jobs.Items) > 0 {
		t.Errorf("%d Jobs are left (error: %v), want none", len(jobs.Items), err)
	}
}

// bench --job runs in the routers' image with the credentials from the flags, and deletes its Job afterward.
func TestBenchAsAJob(t *testing.T) {
	c := newCluster(t, nil)
	code, out, said := c.execute(t.Context(), "bench", "demo", "--job", "--realm", "closed", "--authid", "alice", "--duration", "300ms", "--every", "100ms")
	if code != 0 || !strings.Contains(out, "calls/s") || !strings.Contains(out, ", 0 failed\n") {
		t.Errorf("bench exited with %d, want 0, a call rate and no failed calls: %s%s", code, out, said)
	}
	c.expectNoJobs(t)
	pod := c.job.Spec.Template
	if pod.Spec.Containers[0].Image != "wamp-router:1.5.0" || strings.Contains(fmt.Sprint(pod), "sesame") {
		t.Errorf("pod template = %+v, want the routers' image and no password", pod)
	}
	if c.held == nil || c.held.Spec.Realm != "closed" || c.held.Spec.Hold == nil || c.held.OwnerReferences[0].Name != c.job.Name ||
		!strings.Contains(strings.Join(pod.Spec.Containers[0].Args, " "), "--uri="+c.held.Spec.URI) {
		t.Errorf("WampProcedure = %+v, want the Job's URI in the realm closed, with hold and owned by the Job", c.held)
	}
	for key, value := range resource.Selector("demo") {
		if pod.Labels[key] == value {
			t.Errorf("the Service of the routers may choose the pod by its label %s", key)
		}
	}
}

func TestBenchAsAJobWithARate(t *testing.T) {
	c := newCluster(t, nil)
	code, out, said := c.execute(t.Context(), "bench", "demo", "--job", "--realm", "realm1", "--rate", "0.01", "--duration", "300ms", "-o", "json")
	if code != 0 || !strings.Contains(out, `"calls":1,`) {
		t.Errorf("exit status %d, want one call in %s%s", code, out, said)
	}
}

// bench --job exits with status 1 and reports the errors if calls fail.
func TestBenchAsAJobWithFailures(t *testing.T) {
	c := newCluster(t, nil)
	code, out, said := c.execute(t.Context(), "bench", "demo", "com.example.gone", "7", "--job", "--realm", "realm1", "--duration", "100ms", "-o", "json")
	if code != 1 || !strings.Contains(out, `"total":true`) || !strings.Contains(said, "calls ended in wamp.error.no_such_procedure") {
		t.Errorf("bench exited with %d, want 1, a total and a report of no_such_procedure: %s%s", code, out, said)
	}
	c.expectNoJobs(t)
}

// An interrupted Job prints what it has measured so far.
func TestBenchAsAJobInterrupted(t *testing.T) {
	c := newCluster(t, nil)
	ctx, interrupt := context.WithCancel(t.Context())
	c.measured = interrupt
	code, out, said := c.execute(ctx, "bench", "demo", "--job", "--realm", "realm1", "--duration", "0", "--every", "100ms")
	if code != 0 || !strings.Contains(out, ", 0 failed\n") {
		t.Errorf("bench exited with %d, want 0 and no failed calls: %s%s", code, out, said)
	}
	c.expectNoJobs(t)
}

// writeCertificate writes a self-signed certificate and its key to files, and returns the TLS settings for them.
func writeCertificate(t *testing.T) *v1alpha1.RouterTLS {
	t.Helper()
	certificate := testcert.SelfSigned(&x509.Certificate{DNSNames: []string{"*.shop.example"}, NotAfter: time.Now().Add(time.Hour)})
	files := &v1alpha1.RouterTLS{CertFile: filepath.Join(t.TempDir(), "tls.crt"), KeyFile: filepath.Join(t.TempDir(), "tls.key")}
	must.Succeed(t, os.WriteFile(files.CertFile, certificate.PEM(), 0o600))
	must.Succeed(t, os.WriteFile(files.KeyFile, certificate.KeyPEM(), 0o600))
	return files
}

// With TLS, commands reach the routers regardless of the names in the certificate. A Job verifies the certificate.
func TestRoutersWithTLS(t *testing.T) {
	c := newCluster(t, writeCertificate(t))
	for _, where := range [][]string{nil, {"--job"}} {
		code, out, said := c.execute(t.Context(), append([]string{"bench", "demo", "--realm", "realm1", "--duration", "200ms"}, where...)...)
		if code != 0 || !strings.Contains(out, ", 0 failed\n") {
			t.Errorf("%v: bench exited with %d, want 0 and no failed calls: %s%s", where, code, out, said)
		}
	}
	args := strings.Join(c.job.Spec.Template.Spec.Containers[0].Args, " ")
	if !strings.Contains(args, "--address=wss://demo.shop.svc:8080/ws") || !strings.Contains(args, "--ca-file=") {
		t.Errorf("the pod runs bench with %s, want the wss address of the Service and --ca-file", args)
	}
}
