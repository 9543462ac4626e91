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
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/cmd/internal/inspect"
	"github.com/wamp-operator/wamp-operator/cmd/internal/render"
	"github.com/wamp-operator/wamp-operator/cmd/internal/routers"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
	"github.com/wamp-operator/wamp-operator/internal/terminal"
)

// The report requests the last logLines lines of each container's log, and keeps at most the last maxLogBytes of them.
const (
	maxLogBytes = 8 << 20
	logLines    = 50000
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
			c, err := s.ReadClusterWith(cmd.Context(), types.NamespacedName{Namespace: s.namespace, Name: args[0]}, routers.Everything)
			if err != nil {
				return err
			}
			a := &archive{kube: s, cluster: c, created: p.now(), files: map[string][]byte{}}
			a.collect(cmd, p)
			name := fmt.Sprintf("wamp-report-%s-%s-%s", s.namespace, args[0], a.created.UTC().Format("20060102T150405Z"))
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
	kube    *kubeSession
	cluster *routers.Cluster
	created time.Time
	files   map[string][]byte
	missing []string
}

func (a *archive) collect(cmd *cobra.Command, p *plugin) {
	ctx := cmd.Context()
	a.addText("status.txt", render.NewStatus(a.cluster, a.created))
	a.addText("procedures.txt", render.NewProcedures(a.cluster, render.Filter{}))
	a.addVersions(cmd, p)
	a.addRouters()
	operators := a.addResources(ctx)
	a.addEvents(ctx, operators)
	a.addLogs(ctx, a.cluster.Pods)
	a.addLogs(ctx, operators)
	if len(a.missing) > 0 {
		a.files["missing.txt"] = []byte(strings.Join(a.missing, "\n") + "\n")
	}
}

// noteMissing records for missing.txt that an item could not be read, and why.
func (a *archive) noteMissing(what string, why any) {
	a.missing = append(a.missing, strings.ReplaceAll(fmt.Sprintf("%s: %v", what, why), "\n", " "))
}

func (a *archive) addText(name string, r inspect.Report) {
	var b bytes.Buffer
	if err := r.Write(&b); err != nil {
		a.noteMissing(name, err)
		return
	}
	a.files[name] = b.Bytes()
}

func (a *archive) addVersions(cmd *cobra.Command, p *plugin) {
	v := &render.Versions{Client: versionString()}
	if err := p.versions(cmd, v, false); err != nil {
		a.noteMissing("versions", err)
	}
	a.addText("versions.txt", v)
	kubernetes, err := a.kube.version(cmd.Context())
	if err != nil {
		a.noteMissing("version of Kubernetes", err)
		return
	}
	a.files["kubernetes.json"] = kubernetes
}

// addRouters adds each router's reported state and links to the archive.
func (a *archive) addRouters() {
	if a.cluster.QueryError != "" {
		a.noteMissing("routers", a.cluster.QueryError)
	}
	for pod, why := range a.cluster.Errors {
		a.noteMissing("router "+pod, why)
	}
	for pod, state := range a.cluster.States {
		a.addJSON("routers/"+pod+"/state.json", state)
		if links := a.cluster.Links[pod]; links != nil {
			a.addJSON("routers/"+pod+"/links.json", links)
		}
	}
	slices.Sort(a.missing)
}

func (a *archive) addJSON(name string, v any) {
	text, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		a.noteMissing(name, err)
		return
	}
	a.files[name] = append(text, '\n')
}

// ownedKinds lists the kinds of objects that belong to a WampCluster and go into the archive. Secrets are deliberately left
// out.
var ownedKinds = []schema.GroupVersionKind{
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
func (a *archive) addResources(ctx context.Context) (operators []corev1.Pod) {
	a.addObject("WampCluster", &a.cluster.Object)
	for i := range a.cluster.Realms {
		a.addObject("WampRealm", &a.cluster.Realms[i])
	}
	for i := range a.cluster.Procedures {
		a.addObject("WampProcedure", &a.cluster.Procedures[i])
	}
	for i := range a.cluster.Services {
		a.addObject("WampService", &a.cluster.Services[i])
	}
	if a.cluster.IncompleteReason != "" {
		a.noteMissing("resources", a.cluster.IncompleteReason)
	}
	for _, kind := range ownedKinds {
		a.addList(ctx, kind, client.InNamespace(a.cluster.Object.Namespace), client.MatchingLabels{resource.LabelCluster: a.cluster.Object.Name})
	}
	a.addList(ctx, schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: "Deployment"}, operatorLabels)
	var pods corev1.PodList
	if err := a.kube.Client.List(ctx, &pods, operatorLabels); err != nil {
		a.noteMissing("pods of the operator", err)
	}
	return pods.Items
}

// addList lists the objects of a kind, and appends them to the archive's file for that kind.
func (a *archive) addList(ctx context.Context, kind schema.GroupVersionKind, options ...client.ListOption) {
	var list unstructured.UnstructuredList
	list.SetGroupVersionKind(kind.GroupVersion().WithKind(kind.Kind + "List"))
	if err := a.kube.Client.List(ctx, &list, options...); err != nil {
		a.noteMissing(kind.Kind, err)
		return
	}
	for i := range list.Items {
		a.add(&list.Items[i])
	}
}

// addObject adds a custom resource that has already been fetched to the archive.
func (a *archive) addObject(kind string, o client.Object) {
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
	if err != nil {
		a.noteMissing(kind, err)
		return
	}
	u := &unstructured.Unstructured{Object: fields}
	u.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind(kind))
	a.add(u)
}

func (a *archive) add(o *unstructured.Unstructured) {
	redactObject(o)
	name := "resources/" + strings.ToLower(o.GetKind()) + ".yaml"
	text, err := terminal.YAML(o.Object)
	if err != nil {
		a.noteMissing(name, err)
		return
	}
	a.files[name] = append(append(a.files[name], "---\n"...), text...)
}

// addEvents adds the Kubernetes events of the archived objects and the operator's pods, the oldest first.
func (a *archive) addEvents(ctx context.Context, operators []corev1.Pod) {
	namespaces := map[string]bool{a.cluster.Object.Namespace: true}
	for _, r := range a.cluster.Realms {
		namespaces[r.Namespace] = true
	}
	for _, r := range a.cluster.Procedures {
		namespaces[r.Namespace] = true
	}
	for i := range a.cluster.Services {
		namespaces[a.cluster.Services[i].Namespace] = true
	}
	for _, pod := range operators {
		namespaces[pod.Namespace] = true
	}
	var all []corev1.Event
	for _, namespace := range slices.Sorted(maps.Keys(namespaces)) {
		var list corev1.EventList
		if err := a.kube.Client.List(ctx, &list, client.InNamespace(namespace)); err != nil {
			a.noteMissing("events of namespace "+namespace, err)
			continue
		}
		all = append(all, slices.DeleteFunc(list.Items, func(e corev1.Event) bool { return !a.isRelevant(&e, operators) })...)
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
func (a *archive) isRelevant(e *corev1.Event, operators []corev1.Pod) bool {
	o := e.InvolvedObject
	switch o.Kind {
	case "WampService":
		return slices.ContainsFunc(a.cluster.Services, func(s v1alpha1.WampService) bool { return s.Namespace == o.Namespace && s.Name == o.Name })
	case "WampRealm", "WampProcedure":
		return slices.ContainsFunc(a.cluster.Realms, func(r v1alpha1.WampRealm) bool {
			return o.Kind == "WampRealm" && r.Namespace == o.Namespace && r.Name == o.Name
		}) ||
			slices.ContainsFunc(a.cluster.Procedures, func(p v1alpha1.WampProcedure) bool {
				return o.Kind == "WampProcedure" && p.Namespace == o.Namespace && p.Name == o.Name
			})
	}
	return o.Namespace == a.cluster.Object.Namespace && (o.Name == a.cluster.Object.Name || strings.HasPrefix(o.Name, a.cluster.Object.Name+"-")) ||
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
func (a *archive) addLogs(ctx context.Context, pods []corev1.Pod) {
	for i := range pods {
		pod := &pods[i]
		for _, c := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
			if c.State.Running != nil || c.State.Terminated != nil {
				a.addLog(ctx, pod, c.Name, false)
			}
			if c.LastTerminationState.Terminated != nil {
				a.addLog(ctx, pod, c.Name, true)
			}
		}
	}
}

func (a *archive) addLog(ctx context.Context, pod *corev1.Pod, container string, previous bool) {
	name := path.Join("logs", pod.Namespace, pod.Name, container)
	if previous {
		name += ".previous"
	}
	text, err := a.kube.logs(ctx, pod.Namespace, pod.Name, &corev1.PodLogOptions{
		Container: container, Previous: previous, Timestamps: true, TailLines: new(int64(logLines)),
	})
	if err != nil {
		a.noteMissing(name, err)
		return
	}
	defer text.Close()
	last := lastBytes{}
	if _, err := io.Copy(&last, text); err != nil {
		a.noteMissing(name, err)
	}
	a.files[name+".log"] = last.b[max(0, len(last.b)-maxLogBytes):]
}

// lastBytes is a writer that keeps at least the last maxLogBytes bytes written to it.
type lastBytes struct{ b []byte }

func (l *lastBytes) Write(b []byte) (int, error) {
	if len(l.b) > 2*maxLogBytes {
		l.b = append(l.b[:0], l.b[len(l.b)-maxLogBytes:]...)
	}
	l.b = append(l.b, b...)
	return len(b), nil
}

// write writes the files as a compressed tar archive with one folder.
func (a *archive) write(w io.Writer, folder string) error {
	zip := gzip.NewWriter(w)
	t := tar.NewWriter(zip)
	for _, name := range slices.Sorted(maps.Keys(a.files)) {
		head := &tar.Header{Name: folder + "/" + name, Mode: 0o600, Size: int64(len(a.files[name])), ModTime: a.created}
		if err := t.WriteHeader(head); err != nil {
			return err
		}
		if _, err := t.Write(a.files[name]); err != nil {
			return err
		}
	}
	return errors.Join(t.Close(), zip.Close())
}
