package main

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/printable"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

// The report requests the last logLines lines of each container's log, and keeps at most the last maxLogBytes of them.
const (
	mostLog  = 8 << 20
	logLines = 50000
)

func reportCommand(p *plugin) *cobra.Command {
	file := ""
	cmd := &cobra.Command{
		Use:   "report CLUSTER",
		Short: "Write an archive for support cases, without secrets",
		Long: `Writes an archive for troubleshooting: the resources of the WampCluster with their conditions,
events, logs of the routers and the operator, the callee lists and links of each router, and
versions.

The archive contains no Secrets, no values of environment variables or HTTP headers, and of the
URLs of webhooks and HTTP services only the host. It contains names of
procedures, sessions and pods, and addresses: review it before you publish it. The file
missing.txt lists what could not be read, for example because of missing permissions.`,
		Example: `  kubectl wamp report demo
  kubectl wamp report demo -f - | tar -tz`,
		Args:              cobra.ExactArgs(1),
		ValidArgsFunction: p.completeClusters,
		RunE: func(cmd *cobra.Command, args []string) error {
			s, err := p.connect(p)
			if err != nil {
				return err
			}
			c, err := s.LookAt(cmd.Context(), types.NamespacedName{Namespace: s.namespace, Name: args[0]}, routers.Everything)
			if err != nil {
				return err
			}
			a := &archive{s: s, c: c, at: p.now(), files: map[string][]byte{}}
			a.collect(cmd, p)
			name := fmt.Sprintf("wamp-report-%s-%s-%s", s.namespace, args[0], a.at.UTC().Format("20060102T150405Z"))
			if file == "-" {
				return a.write(cmd.OutOrStdout(), name)
			}
			if file == "" {
				file = name + ".tar.gz"
			}
			f, err := os.OpenFile(file, os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
			if err != nil {
				return err
			}
			if err := errors.Join(a.write(f, name), f.Close()); err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "%s has %d files\n", file, len(a.files))
			for _, line := range a.missing {
				fmt.Fprintln(cmd.ErrOrStderr(), "missing:", line)
			}
			return nil
		},
	}
	cmd.Flags().StringVarP(&file, "filename", "f", "", "file to write, which must not exist; - for standard output")
	return cmd
}

// archive collects the files of the "report" command's support archive in memory.
type archive struct {
	s       *session
	c       *routers.Cluster
	at      time.Time
	files   map[string][]byte
	missing []string
}

func (a *archive) collect(cmd *cobra.Command, p *plugin) {
	ctx := cmd.Context()
	a.print("status.txt", render.NewStatus(a.c, a.at))
	a.print("procedures.txt", render.NewProcedures(a.c, render.Filter{}))
	a.versions(cmd, p)
	a.routers()
	operators := a.resources(ctx)
	a.events(ctx, operators)
	a.logs(ctx, a.c.Pods)
	a.logs(ctx, operators)
	if len(a.missing) > 0 {
		a.files["missing.txt"] = []byte(strings.Join(a.missing, "\n") + "\n")
	}
}

// noteMissing records for missing.txt that an item could not be read, and why.
func (a *archive) lacks(what string, why any) {
	a.missing = append(a.missing, strings.ReplaceAll(fmt.Sprintf("%s: %v", what, why), "\n", " "))
}

func (a *archive) print(name string, r inspect.Report) {
	var b bytes.Buffer
	if err := r.Write(&b); err != nil {
		a.lacks(name, err)
		return
	}
	a.files[name] = b.Bytes()
}

func (a *archive) versions(cmd *cobra.Command, p *plugin) {
	v := &render.Versions{Client: versionString()}
	if err := p.versions(cmd, v, false); err != nil {
		a.lacks("versions", err)
	}
	a.print("versions.txt", v)
	kubernetes, err := a.s.version(cmd.Context())
	if err != nil {
		a.lacks("version of Kubernetes", err)
		return
	}
	a.files["kubernetes.json"] = kubernetes
}

// addRouters adds each router's reported state and links to the archive.
func (a *archive) routers() {
	if a.c.Silence != "" {
		a.lacks("routers", a.c.Silence)
	}
	for pod, why := range a.c.Trouble {
		a.lacks("router "+pod, why)
	}
	for pod, state := range a.c.States {
		a.json("routers/"+pod+"/state.json", state)
		if links := a.c.Links[pod]; links != nil {
			a.json("routers/"+pod+"/links.json", links)
		}
	}
	slices.Sort(a.missing)
}

func (a *archive) json(name string, v any) {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		a.lacks(name, err)
		return
	}
	a.files[name] = append(text, '\n')
}

// ownedKinds lists the kinds of objects that belong to a WampCluster and go into the archive. Secrets are deliberately left
// out.
var owned = []schema.GroupVersionKind{
	{Group: "apps", Version: "v1", Kind: "StatefulSet"},
	{Group: "apps", Version: "v1", Kind: "ControllerRevision"},
	{Version: "v1", Kind: "Pod"},
	{Version: "v1", Kind: "Service"},
	{Version: "v1", Kind: "ConfigMap"},
	{Group: "discovery.k8s.io", Version: "v1", Kind: "EndpointSlice"},
	{Group: "networking.k8s.io", Version: "v1", Kind: "NetworkPolicy"},
	{Group: "policy", Version: "v1", Kind: "PodDisruptionBudget"},
}

// addResources adds the WampCluster, its related objects and the operator's Deployment to the archive. It returns the
// operator's pods.
func (a *archive) resources(ctx context.Context) (operators []corev1.Pod) {
	a.object("WampCluster", &a.c.Object)
	for i := range a.c.Realms {
		a.object("WampRealm", &a.c.Realms[i])
	}
	for i := range a.c.Procedures {
		a.object("WampProcedure", &a.c.Procedures[i])
	}
	for i := range a.c.Services {
		a.object("WampService", &a.c.Services[i])
	}
	if a.c.Partial != "" {
		a.lacks("resources", a.c.Partial)
	}
	for _, kind := range owned {
		a.list(ctx, kind, client.InNamespace(a.c.Object.Namespace), client.MatchingLabels{resource.LabelCluster: a.c.Object.Name})
	}
	a.list(ctx, schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}, operatorLabels)
	var pods corev1.PodList
	if err := a.s.Client.List(ctx, &pods, operatorLabels); err != nil {
		a.lacks("pods of the operator", err)
	}
	return pods.Items
}

// addList lists the objects of a kind, and appends them to the archive's file for that kind.
func (a *archive) list(ctx context.Context, kind schema.GroupVersionKind, options ...client.ListOption) {
	var list unstructured.UnstructuredList
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	if err := a.s.Client.List(ctx, &list, options...); err != nil {
		a.lacks(kind.Kind, err)
		return
	}
	for i := range list.Items {
		a.add(&list.Items[i])
	}
}

// addObject adds a custom resource that has already been fetched to the archive.
func (a *archive) object(kind string, o client.Object) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		a.lacks(kind, err)
		return
	}
	u := &unstructured.Unstructured{Object: fields}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
	a.add(u)
}

func (a *archive) add(o *unstructured.Unstructured) {
	strip(o)
	name := "resources/" + strings.ToLower(o.GetKind()) + ".yaml"
	text, err := printable.YAML(o.Object)
	if err != nil {
		a.lacks(name, err)
		return
	}
	a.files[name] = append(append(a.files[name], "---\n"...), text...)
}

// addEvents adds the Kubernetes events of the archived objects and the operator's pods, the oldest first.
func (a *archive) events(ctx context.Context, operators []corev1.Pod) {
	namespaces := map[string]bool{a.c.Object.Namespace: true}
	for _, r := range a.c.Realms {
		namespaces[r.Namespace] = true
	}
	for _, r := range a.c.Procedures {
		namespaces[r.Namespace] = true
	}
	for i := range a.c.Services {
		namespaces[a.c.Services[i].Namespace] = true
	}
	for _, pod := range operators {
		namespaces[pod.Namespace] = true
	}
	var all []corev1.Event
	for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
		var list corev1.EventList
		if err := a.s.Client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
			a.lacks("events of namespace "+namespace, err)
			continue
		}
		all = append(all, slices.DeleteFunc(list.Items, func(e corev1.Event) bool { return !a.concerns(&e, operators) })...)
	}
	slices.SortStableFunc(all, func(x, y corev1.Event) int { return lastSeen(&x).Compare(lastSeen(&y)) })
	var b bytes.Buffer
	for i := range all {
		e := &all[i]
		count := max(e.Count, 1)
		// The operator and the scheduler use events.k8s.io, which stores the count only in Series.
		if e.Series != nil {
			count = e.Series.Count
		}
		fmt.Fprintf(&b, "%s  %-7s  %dx  %s %s/%s  %s: %s\n", lastSeen(e).UTC().Format(time.RFC3339), e.Type, count,
			e.InvolvedObject.Kind, e.InvolvedObject.Namespace, e.InvolvedObject.Name, e.Reason, strings.ReplaceAll(e.Message, "\n", " "))
	}
	a.files["events.txt"] = b.Bytes()
}

// isRelevant reports whether a Kubernetes event is about the WampCluster, an object that belongs or refers to it, or an
// operator pod.
func (a *archive) concerns(e *corev1.Event, operators []corev1.Pod) bool {
	o := e.InvolvedObject
	switch o.Kind {
	case "WampService":
		return slices.ContainsFunc(a.c.Services, func(s v1alpha1.WampService) bool { return s.Namespace == o.Namespace && s.Name == o.Name })
	case "WampRealm", "WampProcedure":
		return slices.ContainsFunc(a.c.Realms, func(r v1alpha1.WampRealm) bool {
			return o.Kind == "WampRealm" && r.Namespace == o.Namespace && r.Name == o.Name
		}) ||
			slices.ContainsFunc(a.c.Procedures, func(p v1alpha1.WampProcedure) bool {
				return o.Kind == "WampProcedure" && p.Namespace == o.Namespace && p.Name == o.Name
			})
	}
	return o.Namespace == a.c.Object.Namespace && (o.Name == a.c.Object.Name || strings.HasPrefix(o.Name, a.c.Object.Name+"-")) ||
		slices.ContainsFunc(operators, func(p corev1.Pod) bool { return p.Namespace == o.Namespace && p.Name == o.Name })
}

func lastSeen(e *corev1.Event) time.Time {
	latest := e.LastTimestamp.Time
	if e.EventTime.After(latest) {
		latest = e.EventTime.Time
	}
	if e.Series != nil && e.Series.LastObservedTime.After(latest) {
		latest = e.Series.LastObservedTime.Time
	}
	return latest
}

// addLogs adds the end of each container's log to the archive, and the previous log of a restarted container.
func (a *archive) logs(ctx context.Context, pods []corev1.Pod) {
	for i := range pods {
		pod := &pods[i]
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if c.State.Running != nil || c.State.Terminated != nil {
				a.log(ctx, pod, c.Name, false)
			}
			if c.LastTerminationState.Terminated != nil {
				a.log(ctx, pod, c.Name, true)
			}
		}
	}
}

func (a *archive) log(ctx context.Context, pod *corev1.Pod, container string, previous bool) {
	name := path.Join("logs", pod.Namespace, pod.Name, container)
	if previous {
		name += ".previous"
	}
	text, err := a.s.logs(ctx, pod.Namespace, pod.Name, &corev1.PodLogOptions{
		Container: container, Previous: previous, Timestamps: true, TailLines: ptr.To[int64](logLines),
	})
	if err != nil {
		a.lacks(name, err)
		return
	}
	defer text.Close()
	last := lastBytes{}
	if _, err := io.Copy(&last, text); err != nil {
		a.lacks(name, err)
	}
	a.files[name+".log"] = last.b[max(0, len(last.b)-mostLog):]
}

// lastBytes is a writer that keeps at least the last maxLogBytes bytes written to it.
type lastBytes struct{ b []byte }

func (l *lastBytes) Write(b []byte) (int, error) {
	if len(l.b) > 2*mostLog {
		l.b = append(l.b[:0], l.b[len(l.b)-mostLog:]...)
	}
	l.b = append(l.b, b...)
	return len(b), nil
}

// write writes the files as a compressed tar archive with one folder.
func (a *archive) write(w io.Writer, folder string) error {
	zip := gzip.NewWriter(w)
	t := tar.NewWriter(zip)
	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		head := &tar.Header{Name: folder + "/" + name, Mode: 0o600, Size: int64(len(a.files[name])), ModTime: a.at}
		if err := t.WriteHeader(head); err != nil {
			return err
		}
		if _, err := t.Write(a.files[name]); err != nil {
			return err
		}
	}
	return errors.Join(t.Close(), zip.Close())
}
