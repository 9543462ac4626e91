package interop

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

// The commands in docs/getting-started.md work as shown. The tutorial's caller exits at the first failed call.
func TestGettingStarted(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("docs/getting-started.md")
	w.save("greeter.py")
	w.save("service.yaml")
	w.save("caller.py")
	w.startRouters()
	w.export()
	startOne := w.line("INSTANCE=one")
	startTwo := w.line("INSTANCE=two")
	startCaller := w.line(".venv/bin/python caller.py")

	one := w.terminal(startOne)
	one.awaitOutput(w.find(`… (INFO ready .*)`))
	w.awaitShownOutput("wamp call com.example.greet world")
	two := w.terminal(startTwo)
	caller := w.terminal(startCaller)
	caller.awaitOutput("Hello world, from two\nHello world, from one\nHello world, from two\n")
	if out := w.run("curl -X POST"); !strings.Contains(out, w.find(`\$ curl .*\n(.*)`)) {
		t.Fatalf("curl printed %q, want the output that the page shows", out)
	}
	caller.awaitOutput("from one")
	caller.awaitOutput("from two")
	// stop sends SIGTERM, which the client package handles like the tutorial's Ctrl-C.
	caller.stop()
	one.stop()
	two.stop()

	w.skipTo("Add a standby and a job")
	w.edit("service.yaml", "  invoke: roundrobin\n", w.find("(?s)```yaml\n(.*?)```"))
	w.save("greeter.py")
	one = w.terminal(startOne)
	one.awaitOutput("working in term")
	two = w.terminal(startTwo)
	w.awaitCallee("two", "standby")
	caller = w.terminal(startCaller)
	caller.awaitOutput("from one")

	if out := w.run("wamp switchover"); out != w.find(`\$ wamp switchover .*\n(.*\n)`) {
		t.Fatalf("the switchover printed %q, want the output that the page shows", out)
	}
	two.awaitOutput("working in term")
	caller.awaitOutput("from two")
	two.stop()
	caller.awaitOutput("from one")
	two = w.terminal(startTwo)
	w.awaitCallee("two", "standby")
	if err := one.Signal(syscall.SIGQUIT); err != nil {
		t.Fatal(err)
	}
	two.awaitOutput("working in term")
	caller.awaitOutput("from two")
	caller.stop()
	two.stop()

	tutorialLogInAndMistake(w)
}

// tutorialLogInAndMistake follows the last two steps of Getting started.
func tutorialLogInAndMistake(w *walkthrough) {
	w.t.Helper()
	w.skipTo("Require a log-in")
	w.save("tickets.yaml")
	w.save("realm.yaml")
	// Wait until all three routers require a login. An earlier call would be accepted, and wait 10 s for a callee.
	w.awaitOutputMatching("wamp sessions", "(?s)(authentication_required.*){3}")
	w.awaitShownOutput("wamp call com.example.greet stranger")
	w.run("echo greeter-password")
	w.terminal(w.line("WAMP_AUTHID=greeter")).awaitOutput("working in term")
	w.run("echo web-password")
	w.export()
	w.awaitShownOutput("wamp call com.example.greet Ann")

	w.awaitShownOutput("wamp call com.example.gret")
	row := strings.Join(strings.Fields(w.find(`(UnknownURI .* web) `)), " +")
	w.awaitOutputMatching(w.line("wamp calls --failed"), "(?s)"+row+".*"+w.find(`(com.example.gret: .*)`))
}

// awaitShownOutput retries the command of a console block until it prints what the page shows, in which … stands for
// any text. It then drops that command from the page, so that a later call finds the next one with the prefix.
func (w *walkthrough) awaitShownOutput(prefix string) {
	w.t.Helper()
	block := w.find(`(?m)^(\$ ` + regexp.QuoteMeta(prefix) + ".*\n(?:[^$`].*\n)+)")
	command, shown, _ := strings.Cut(strings.NewReplacer(w.ports...).Replace(block), "\n")
	pattern := strings.ReplaceAll(regexp.QuoteMeta(shown), "…", ".*")
	w.awaitOutputMatching(strings.TrimPrefix(command, "$ "), "(?s)^"+pattern+"$")
	w.page = strings.Replace(w.page, block, "", 1)
}

// awaitOutputMatching retries a command until its output matches a pattern, whether the command succeeds or not.
func (w *walkthrough) awaitOutputMatching(command, pattern string) {
	w.t.Helper()
	wanted := regexp.MustCompile(pattern)
	var out string
	for end := time.Now().Add(patience); time.Now().Before(end); time.Sleep(200 * time.Millisecond) {
		out, _ = w.output(command)
		if wanted.MatchString(out) {
			return
		}
	}
	w.t.Fatalf("%s printed\n%s\nwhich does not match\n%s", command, out, pattern)
}

// The Deployments in docs/getting-started.md log in and fail over. The test runs them as processes against local routers.
func TestFirstDeployment(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.copyExample("examples/tutorial")
	w.open("docs/getting-started.md")
	w.skipTo("Deploy to Kubernetes")
	files := strings.NewReplacer("kubectl apply", "-f tickets.yaml", "examples/tutorial/", "").Replace(w.line("kubectl apply"))
	w.shell("wamp-router check --strict " + files)
	w.page = "    wamp-router dev " + files
	w.startRouters()

	active := tutorialPod(w, "greeter.yaml", "greeter-a")
	active.awaitOutput("working in term")
	standby := tutorialPod(w, "greeter.yaml", "greeter-b")
	w.awaitCallee("greeter-b", "standby")
	caller := tutorialPod(w, "caller.yaml", "caller-a")
	caller.awaitOutput("Hello world, from greeter-a")
	active.stop()
	standby.awaitOutput("working in term")
	caller.awaitOutput("Hello world, from greeter-b")
	caller.stop()
}

// tutorialPod starts the container of a Deployment as a process, with its variables and the file of its Secret.
func tutorialPod(w *walkthrough, manifest, name string) *exampleProcess {
	w.t.Helper()
	var deployment appsv1.Deployment
	var secret corev1.Secret
	for file, object := range map[string]any{manifest: &deployment, "tickets.yaml": &secret} {
		w.open("examples/tutorial/" + file)
		if err := yaml.UnmarshalStrict([]byte(w.page), object); err != nil {
			w.t.Fatal(err)
		}
	}
	container := deployment.Spec.Template.Spec.Containers[0]
	volume := deployment.Spec.Template.Spec.Volumes[0].Secret
	if volume.SecretName != secret.Name {
		w.t.Fatalf("%s mounts the Secret %s, want %s", manifest, volume.SecretName, secret.Name)
	}
	w.write(filepath.Join(name, volume.Items[0].Path), secret.StringData[volume.Items[0].Key])

	local := strings.NewReplacer("tutorial:8080", "127.0.0.1:"+w.ports[1], container.VolumeMounts[0].MountPath, name)
	var variables []string
	for _, variable := range container.Env {
		value := local.Replace(variable.Value)
		if variable.ValueFrom != nil {
			value = name
		}
		variables = append(variables, variable.Name+"="+value)
	}
	return w.terminal(strings.Join(variables, " ") + " .venv/bin/" + strings.Join(container.Command, " "))
}

// docs/standalone.md works as printed: three routers with TLS and log-in serve the service of Getting started.
func TestRoutersWithoutKubernetes(t *testing.T) {
	t.Parallel()
	w := newWalkthrough(t)
	w.open("docs/getting-started.md")
	w.skipTo("Add a standby and a job")
	w.save("greeter.py")
	w.open("examples/production.yaml")
	w.write("production.yaml", w.page)
	w.open("docs/standalone.md")
	w.shell(w.find("(?s)```sh\n(umask .*?)```"))
	w.shell(w.find("(?s)```sh\n(for i in .*?)```"))

	for i := range 3 {
		for j := range 4 {
			port, err := freePort()
			if err != nil {
				t.Fatal(err)
			}
			w.ports = append(w.ports, ":"+strconv.Itoa(8080+100*i+j), ":"+strconv.Itoa(port))
		}
	}
	var routers []*exampleProcess
	for _, file := range []string{"router-0.yaml", "router-1.yaml", "router-2.yaml"} {
		w.edit(file, w.ports...)
		w.shell(strings.Replace(w.line("wamp-router check"), "router-0.yaml", file, 1) + " --strict")
		routers = append(routers, w.terminal(strings.Replace(w.line("wamp-router serve"), "router-0.yaml", file, 1)))
	}
	for _, router := range routers {
		router.awaitOutput("ready=true")
	}
	w.export()
	w.terminal("WAMP_AUTHID=greeter WAMP_TICKET_FILE=greeter INSTANCE=one .venv/bin/python greeter.py").awaitOutput("working in term")
	if out := w.run("WAMP_AUTHID=web"); !strings.Contains(out, "Hello world, from one") {
		t.Errorf("the call printed %q, want a greeting from instance one", out)
	}
	if out := w.run("wamp status"); !strings.Contains(out, "router-2") {
		t.Errorf("the status lacks router-2:\n%s", out)
	}
}
