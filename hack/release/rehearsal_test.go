package main

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"encoding/pem"
	"flag"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"sigs.k8s.io/controller-runtime/pkg/envtest"
	"sigs.k8s.io/yaml"

	"github.com/wamp-operator/wamp-operator/hack/internal/home"
	"github.com/wamp-operator/wamp-operator/internal/testing/apiserver"
	"github.com/wamp-operator/wamp-operator/internal/testing/must"
	"github.com/wamp-operator/wamp-operator/internal/testing/testrun"
)

var realPrograms = flag.Bool("rehearsal.programs", false, "rehearse with the real programs for Linux instead of placeholders")

// rehearsal is a trial release that is published on a local server, under the name of another repository owner.
type rehearsal struct {
	*release
	t      *testing.T
	server *httptest.Server
	// dir is where commands run, and env their environment.
	dir string
	env []string
}

// TestRehearsal publishes a release under another owner's name, and installs it with the commands of its notes.
// make release-check runs it with the real programs.
func TestRehearsal(t *testing.T) {
	testrun.Need(t, testrun.Gate)
	if runtime.GOOS != "linux" {
		t.Skip("this test needs Linux")
	}
	if os.Getenv("KUBEBUILDER_ASSETS") == "" {
		testrun.Missing(t, "this test needs an API server, helm and kubectl: run `make test LEVEL=gate`")
	}
	r := publishLocally(t)
	r.startAPIServer()

	r.run(r.command("helm "))
	r.checkImages("wamp-system")
	r.run("helm uninstall wamp-operator --namespace wamp-system && kubectl delete crd --all")
	r.run(r.command("kubectl apply "))
	r.checkImages("wamp-operator-system")

	r.checkKrew()
	r.checkPip()
	r.checkNPM()
	if *realPrograms {
		help := r.run("tar -xzOf " + r.layerOf("wamp-operator") + " usr/local/bin/wamp-operator >operator && chmod +x operator && ./operator --help")
		r.expect(help, r.home.Registry+"/wamp-router:"+r.version)
	}
}

// publishLocally makes a release, and serves its images, its chart and its files.
func publishLocally(t *testing.T) *rehearsal {
	r := &rehearsal{release: testRelease(t), t: t, dir: t.TempDir()}
	routes := http.NewServeMux()
	routes.Handle("/v2/", registry.New(registry.Logger(log.New(io.Discard, "", 0))))
	r.server = httptest.NewUnstartedServer(routes)
	r.server.Config.ErrorLog = log.New(io.Discard, "", 0)
	r.server.StartTLS()
	t.Cleanup(r.server.Close)
	r.home.URL = r.server.URL + "/" + r.home.Repository
	r.home.Registry = r.server.Listener.Addr().String() + "/another-owner"
	r.helm = os.Getenv("HELM")
	r.kubectl = filepath.Join(os.Getenv("KUBEBUILDER_ASSETS"), "kubectl")

	version, _, err := chartVersions()
	must.Succeed(t, err)
	r.version = version + "-rehearsal"
	if *realPrograms {
		all := toolSystems
		toolSystems = []string{"linux"}
		t.Cleanup(func() { toolSystems = all })
		must.Succeed(t, r.make("v"+r.version))
	} else {
		must.Succeed(t, r.assemble())
	}
	files := strings.TrimPrefix(r.downloads(), r.server.URL)
	routes.Handle(files, http.StripPrefix(files, http.FileServer(http.Dir(r.out))))

	authority := filepath.Join(r.dir, "authority.pem")
	must.Succeed(t, os.WriteFile(authority, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: r.server.Certificate().Raw}), 0o644))
	for _, variable := range []string{"SSL_CERT_FILE", "CURL_CA_BUNDLE", "PIP_CERT", "REQUESTS_CA_BUNDLE", "npm_config_cafile"} {
		t.Setenv(variable, authority)
	}
	for _, variable := range []string{"DOCKER_CONFIG", "HELM_CONFIG_HOME", "HELM_CACHE_HOME", "KUBECACHEDIR", "npm_config_cache"} {
		t.Setenv(variable, t.TempDir())
	}
	t.Setenv("NO_PROXY", "127.0.0.1")
	var outputs strings.Builder
	must.Succeed(t, push(t.Context(), r.out, &outputs, remote.WithTransport(r.server.Client().Transport)))
	must.Succeed(t, r.pushChart(&outputs))
	chart, err := remote.Head(r.reference(r.home.Registry+"/charts/wamp-operator:"+r.version), remote.WithTransport(r.server.Client().Transport))
	must.Succeed(t, err)
	r.expect(outputs.String(), fmt.Sprintf("chart=%s\nregistry=%s\n", chart.Digest, r.home.Registry))
	return r
}

func (r *rehearsal) startAPIServer() {
	environment := &envtest.Environment{}
	apiserver.UseLoopback(environment)
	_, err := environment.Start()
	must.Succeed(r.t, err)
	r.t.Cleanup(func() { must.Succeed(r.t, environment.Stop()) })
	kubeconfig := filepath.Join(r.dir, "kubeconfig")
	must.Succeed(r.t, os.WriteFile(kubeconfig, environment.KubeConfig, 0o600))
	r.env = append(r.env, "KUBECONFIG="+kubeconfig, "PATH="+filepath.Dir(r.helm)+":"+filepath.Dir(r.kubectl)+":"+os.Getenv("PATH"))
}

// command returns the installation command in the release notes that begins with prefix.
func (r *rehearsal) command(prefix string) string {
	r.t.Helper()
	notes, err := os.ReadFile(filepath.Join(r.out, notesFile))
	must.Succeed(r.t, err)
	_, install, _ := strings.Cut(string(notes), "\n### Install\n")
	command := regexp.MustCompile(`(?m)^    (` + prefix + `.*)$`).FindStringSubmatch(install)
	if command == nil {
		r.t.Fatalf("the notes have no command %q:\n%s", prefix, notes)
	}
	return command[1]
}

// run runs a shell command with additional environment variables, and returns its output.
func (r *rehearsal) run(line string, env ...string) string {
	r.t.Helper()
	command := exec.CommandContext(r.t.Context(), "sh", "-c", line)
	command.Dir = r.dir
	command.Env = slices.Concat(os.Environ(), r.env, env)
	out, err := command.CombinedOutput()
	if err != nil {
		r.t.Fatalf("%s failed: %v\n%s", line, err, out)
	}
	return string(out)
}

// expect checks that text contains part, and no address of the default repository.
func (r *rehearsal) expect(text, part string) {
	r.t.Helper()
	if !strings.Contains(text, part) || r.home.Rewrite(text) != text {
		r.t.Errorf("want %q and no address of %s in\n%s", part, home.Default, text)
	}
}

func (r *rehearsal) reference(image string) name.Reference {
	r.t.Helper()
	reference, err := name.ParseReference(image)
	must.Succeed(r.t, err)
	return reference
}

// checkImages checks that the installed operator names the two images that were pushed.
func (r *rehearsal) checkImages(namespace string) {
	r.t.Helper()
	deployment := r.run("kubectl get deployment wamp-operator -o yaml --namespace " + namespace)
	for prefix, program := range map[string]string{"image: ": "wamp-operator", "--router-image=": "wamp-router"} {
		r.expect(deployment, prefix+r.home.Registry+"/"+program+":"+r.version+"\n")
		r.run("tar -tzf " + r.layerOf(program) + " usr/local/bin/" + program)
	}
}

// layerOf pulls the image of a program, and returns the file of its layer.
func (r *rehearsal) layerOf(program string) string {
	r.t.Helper()
	image, err := remote.Image(r.reference(r.home.Registry+"/"+program+":"+r.version),
		remote.WithTransport(r.server.Client().Transport), remote.WithPlatform(v1.Platform{OS: "linux", Architecture: runtime.GOARCH}))
	must.Succeed(r.t, err)
	layers, err := image.Layers()
	must.Succeed(r.t, err)
	layer, err := layers[0].Compressed()
	must.Succeed(r.t, err)
	defer layer.Close()
	data, err := io.ReadAll(layer)
	must.Succeed(r.t, err)
	file := filepath.Join(r.dir, program+".tar.gz")
	must.Succeed(r.t, os.WriteFile(file, data, 0o644))
	return file
}

func (r *rehearsal) download(url string) []byte {
	r.t.Helper()
	if !strings.HasPrefix(url, r.server.URL+"/") {
		r.t.Fatalf("%s is not an address of the rehearsal", url)
	}
	response, err := r.server.Client().Get(url)
	must.Succeed(r.t, err)
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		r.t.Fatalf("GET %s = %s (error: %v), want 200", url, response.Status, err)
	}
	return data
}

// checkKrew downloads and verifies the archives that krew would install. krew itself is not among the project's tools.
func (r *rehearsal) checkKrew() {
	const command = "kubectl krew install --manifest-url "
	var plugin struct {
		Spec struct {
			Platforms []struct{ URI, SHA256, Bin string }
		}
	}
	must.Succeed(r.t, yaml.Unmarshal(r.download(strings.TrimPrefix(r.command(command), command)), &plugin))
	if len(plugin.Spec.Platforms) == 0 {
		r.t.Error("the manifest for krew has no platform")
	}
	for _, platform := range plugin.Spec.Platforms {
		archive := r.download(platform.URI)
		if fmt.Sprintf("%x", sha256.Sum256(archive)) != platform.SHA256 || extract(r.t, bytes.NewReader(archive), platform.Bin) == "" {
			r.t.Errorf("%+v does not match its archive", platform)
		}
	}
}

// has reports whether a program is installed. A missing program fails the test if real programs are rehearsed or tools are required.
func (r *rehearsal) has(program string) bool {
	_, err := exec.LookPath(program)
	if err != nil && (*realPrograms || testrun.ToolsRequired()) {
		r.t.Errorf("%v: run make clients-tools", err)
	}
	return err == nil
}

// checkPip installs the wheel without its dependencies, which need the network.
func (r *rehearsal) checkPip() {
	if !r.has("pip") {
		return
	}
	r.run(r.command("pip "), "PIP_TARGET=python", "PIP_NO_DEPS=1", "PIP_NO_INDEX=1", "PIP_NO_CACHE_DIR=1", "PIP_DISABLE_PIP_VERSION_CHECK=1")
	r.expect(r.run("ls python/wamp_service/__init__.py && cat python/*.dist-info/METADATA"), r.home.URL)
}

// checkNPM installs the npm archive with empty packages in place of its dependencies, which need the network.
func (r *rehearsal) checkNPM() {
	if !r.has("npm") || !r.has("curl") {
		return
	}
	data, err := os.ReadFile("clients/javascript/package.json")
	must.Succeed(r.t, err)
	var published struct{ Dependencies map[string]string }
	must.Succeed(r.t, json.Unmarshal(data, &published))
	overrides := map[string]string{}
	for dependency := range published.Dependencies {
		empty := r.t.TempDir()
		must.Succeed(r.t, os.WriteFile(filepath.Join(empty, "package.json"), fmt.Appendf(nil, `{"name": %q, "version": "0.0.0"}`, dependency), 0o644))
		overrides[dependency] = "file:" + empty
	}
	project, err := json.Marshal(map[string]any{"overrides": overrides})
	must.Succeed(r.t, err)
	must.Succeed(r.t, os.WriteFile(filepath.Join(r.dir, "package.json"), project, 0o644))
	r.run(r.command("curl "))
	r.run(r.command("npm "), "npm_config_registry="+r.server.URL, "npm_config_audit=false", "npm_config_update_notifier=false")
	// Check that the dependency is a file, because npm 12 refuses a URL that an older installed npm would accept.
	r.expect(r.run("cat package.json"), `"file:wamp-service-`)
	// npm accepts the provenance of a package only from the repository that the package names.
	r.expect(r.run("cat node_modules/wamp-service/package.json"), "git+"+r.home.URL+".git")
}
