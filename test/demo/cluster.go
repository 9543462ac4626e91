package demo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Cluster is the Kubernetes that the demonstration runs on.
type Cluster struct {
	// Repo is the root of the repository.
	Repo string
	// Tool is the path of the hack/kube binary.
	Tool string
	// Kubeconfig is the kubeconfig file of an existing cluster. If it is empty, the cluster of hack/kube is used.
	Kubeconfig string
	// Nodes is the number of nodes in the local cluster. 0 means 1.
	Nodes int
	// DNS selects how the local cluster's DNS caches its answers; see hack/kube. Empty means the default.
	DNS string

	bin     string // the directory of kubectl and helm, or empty to search PATH
	context string // the path of the kubeconfig in use
	started bool   // whether Up started the cluster, rather than finding it running
}

// stopTimeout is how long hack/kube may take to stop a running build or a cluster.
const stopTimeout = 2 * time.Minute

// Local reports whether the cluster is that of hack/kube.
func (c *Cluster) Local() bool { return c.Kubeconfig == "" }

// Up starts the local cluster, or makes sure that the given one answers.
func (c *Cluster) Up(ctx context.Context, progress io.Writer) error {
	if !c.Local() {
		if _, err := os.Stat(c.Kubeconfig); err != nil {
			return fmt.Errorf("KUBECONFIG: %w", err)
		}
		if err := c.tools(ctx, progress); err != nil {
			return err
		}
		c.context = c.Kubeconfig
		if _, err := c.Kubectl(ctx, "version", "--request-timeout=15s"); err != nil {
			return fmt.Errorf("the cluster of %s does not answer: %w", c.Kubeconfig, err)
		}
		return nil
	}
	args := []string{"up", "-nodes", strconv.Itoa(max(c.Nodes, 1))}
	if c.DNS != "" {
		args = append(args, "-dns", c.DNS)
	}
	if _, err := c.Kube(ctx, "enter", "true"); err != nil {
		c.started = true
	}
	up := c.Command(ctx, c.Tool, args...)
	up.WaitDelay = stopTimeout
	var exports bytes.Buffer
	up.Stdout, up.Stderr = io.MultiWriter(withoutExports{progress}, &exports), progress
	if err := up.Run(); err != nil {
		return fmt.Errorf("starting the local Kubernetes: %w", err)
	}
	for line := range strings.Lines(exports.String()) {
		line = strings.TrimSpace(line)
		if value, ok := strings.CutPrefix(line, "export KUBECONFIG="); ok {
			c.context = value
		}
		if value, ok := strings.CutPrefix(line, "export PATH="); ok {
			c.bin = strings.TrimSuffix(value, ":$PATH")
		}
	}
	if c.context == "" || c.bin == "" {
		return fmt.Errorf("hack/kube did not say where its kubeconfig and its programs are")
	}
	return nil
}

// Undo stops the local cluster if Up started it. A cluster that was already running is left alone.
func (c *Cluster) Undo() (ended bool, err error) {
	if !c.started {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	_, err = c.Kube(ctx, "down")
	return err == nil, err
}

// withoutExports is a writer that drops a shell's export lines, which the demonstration prints at its end instead.
type withoutExports struct{ io.Writer }

func (w withoutExports) Write(p []byte) (int, error) {
	for line := range strings.Lines(string(p)) {
		if strings.HasPrefix(line, "export ") {
			continue
		}
		if _, err := io.WriteString(w.Writer, line); err != nil {
			return 0, err
		}
	}
	return len(p), nil
}

// tools finds kubectl and helm, or builds them.
func (c *Cluster) tools(ctx context.Context, progress io.Writer) error {
	if _, err := exec.LookPath("kubectl"); err == nil {
		if _, err := exec.LookPath("helm"); err == nil {
			return nil
		}
	}
	build := c.Command(ctx, c.Tool, "binaries", "kubectl", "helm")
	var dir bytes.Buffer
	build.Stdout, build.Stderr = &dir, progress
	if err := build.Run(); err != nil {
		return fmt.Errorf("building kubectl and helm: %w", err)
	}
	c.bin = strings.TrimSpace(dir.String())
	return nil
}

// Command prepares a program with the environment of the cluster.
func (c *Cluster) Command(ctx context.Context, name string, args ...string) *exec.Cmd {
	if c.bin != "" && (name == "kubectl" || name == "helm") {
		name = filepath.Join(c.bin, name)
	}
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = c.Repo
	cmd.Env = append(os.Environ(), "KUBECONFIG="+c.context)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 5 * time.Second
	return cmd
}

// run runs a command and returns its standard output. A failure's error includes the command's messages.
func (c *Cluster) run(cmd *exec.Cmd) (string, error) {
	var out, said bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &said
	if err := cmd.Run(); err != nil {
		text := strings.TrimSpace(said.String())
		if text == "" {
			text = strings.TrimSpace(out.String())
		}
		return out.String(), &CommandError{Command: filepath.Base(cmd.Path) + " " + strings.Join(cmd.Args[1:], " "), Said: text, Err: err}
	}
	return out.String(), nil
}

// CommandError is a command that failed, with what it printed.
type CommandError struct {
	Command string
	Said    string
	Err     error
}

func (e *CommandError) Error() string { return e.Command + ": " + e.Err.Error() + "\n" + e.Said }
func (e *CommandError) Unwrap() error { return e.Err }

// Kubectl runs kubectl against the cluster, and returns its standard output.
func (c *Cluster) Kubectl(ctx context.Context, args ...string) (string, error) {
	return c.run(c.Command(ctx, "kubectl", args...))
}

// Apply passes a manifest to kubectl apply.
func (c *Cluster) Apply(ctx context.Context, namespace, manifest string) error {
	cmd := c.Command(ctx, "kubectl", "apply", "-n", namespace, "-f", "-")
	cmd.Stdin = strings.NewReader(manifest)
	_, err := c.run(cmd)
	return err
}

// Helm runs helm against the cluster, and returns its standard output.
func (c *Cluster) Helm(ctx context.Context, args ...string) (string, error) {
	return c.run(c.Command(ctx, "helm", args...))
}

// Kube runs the program of hack/kube. It works only for the local cluster.
func (c *Cluster) Kube(ctx context.Context, args ...string) (string, error) {
	return c.run(c.Command(ctx, c.Tool, args...))
}

// Kill kills a pod's process without a grace period, and returns the time. On an existing cluster, it force-deletes the pod instead.
func (c *Cluster) Kill(ctx context.Context, namespace, pod string) (time.Time, error) {
	if !c.Local() {
		at := time.Now()
		_, err := c.Kubectl(ctx, "delete", "pod", "-n", namespace, pod, "--grace-period=0", "--force", "--wait=false")
		return at, err
	}
	pids, err := c.Kube(ctx, "pod-pids", namespace, pod)
	if err != nil {
		return time.Time{}, err
	}
	at := time.Now()
	for field := range strings.FieldsSeq(pids) {
		pid, err := strconv.Atoi(field)
		if err != nil {
			return at, fmt.Errorf("%q is no process id", field)
		}
		if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
			return at, fmt.Errorf("killing process %d of pod %s: %w", pid, pod, err)
		}
	}
	return at, nil
}

func (c *Cluster) killed() string {
	if c.Local() {
		return "killed with SIGKILL"
	}
	return "deleted by force"
}

// KillCommand returns the shell command that is equivalent to Kill.
func (c *Cluster) KillCommand(namespace, pod string) string {
	if c.Local() {
		return fmt.Sprintf("go run ./hack/kube kill-pod %s %s", namespace, pod)
	}
	return fmt.Sprintf("kubectl -n %s delete pod %s --grace-period=0 --force", namespace, pod)
}
