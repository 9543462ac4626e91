package simulation

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	eventsv1 "k8s.io/api/events/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
)

// latency is how long each request takes at least. Without it, a loop in the operator would stop the virtual clock.
const latency = 2 * time.Millisecond

// request is a request of the operator to the API server.
type request struct {
	*http.Request
	key
	subresource string
	body        []byte
}

func parseRequest(raw *http.Request) request {
	r := request{Request: raw}
	if raw.Body != nil {
		r.body, _ = io.ReadAll(raw.Body) // reading cannot fail, because client-go has the body in memory
		_ = raw.Body.Close()
	}
	_, path, _ := strings.Cut(strings.Replace(raw.URL.Path, "/v1alpha1/", "/v1/", 1), "/v1/")
	path = strings.TrimPrefix(path, "namespaces/"+namespace+"/")
	r.resource, path, _ = strings.Cut(path, "/")
	r.name, r.subresource, _ = strings.Cut(path, "/")
	if name, selected := strings.CutPrefix(raw.URL.Query().Get("fieldSelector"), "metadata.name="); selected {
		r.name = name
	}
	return r
}

func (r request) isWatch() bool  { return r.URL.Query().Get("watch") == "true" }
func (r request) isDryRun() bool { return r.URL.Query().Has("dryRun") }

func (r request) wantsMetadata() bool {
	return strings.Contains(r.Header.Get("Accept"), "as=PartialObjectMetadata")
}

func (r request) writesEvent() bool { return strings.HasPrefix(r.URL.Path, "/apis/events.k8s.io/") }

// delay waits for d, unless the operator may hold a mutex during the request. The virtual clock stands still while another
// goroutine waits for that mutex, so the wait would never end. client-go holds one while it writes the count of a repeated event.
func (r request) delay(d time.Duration) error {
	if r.resource == "leases" || r.resource == "" || r.writesEvent() {
		d = 0
	}
	return sleep(r.Context(), d)
}

// failure is an error of the API server, which arrives after a delay. If err is nil, the request succeeds after the delay.
type failure struct {
	err   *apierrors.StatusError
	delay time.Duration
}

// fault is a failure that all matching requests get, until the test ends it.
type fault struct {
	failure
	name    string
	matches func(request) bool
}

// roundTrip adapts a function to http.RoundTripper.
type roundTrip func(*http.Request) (*http.Response, error)

func (f roundTrip) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

// serveAPI answers a request to the API server.
func (sim *simulator) serveAPI(raw *http.Request) (*http.Response, error) {
	r := parseRequest(raw)
	err := r.delay(latency)
	if err != nil {
		return nil, err
	}
	sim.mu.Lock()
	failed := sim.failureOf(r)
	if failed == nil {
		defer sim.mu.Unlock()
		return sim.answer(r), nil
	}
	sim.mu.Unlock()
	err = r.delay(failed.delay)
	if err != nil {
		return nil, err
	}
	if failed.err == nil {
		sim.mu.Lock()
		defer sim.mu.Unlock()
		return sim.answer(r), nil
	}
	return errorResponse(failed.err), nil
}

// failureOf returns the failure that the current fault or a template's flaw causes for a request, or nil.
func (sim *simulator) failureOf(r request) *failure {
	if sim.fault != nil && !r.isWatch() && sim.fault.matches(r) {
		sim.requestFailedAt = time.Now()
		if r.isDryRun() || r.resource == "controllerrevisions" {
			sim.dryRunFailedAt = time.Now()
		}
		return &sim.fault.failure
	}
	if r.resource != "pods" || !r.isDryRun() {
		return nil
	}
	flaw := sim.flawOf(decode[corev1.Pod](r.body).Labels)
	if flaw.admitsDryRuns {
		return nil
	}
	if flaw.serial {
		delay := max(0, time.Until(sim.webhookIdleAt)) + flaw.refusal.delay
		sim.webhookIdleAt = time.Now().Add(delay)
		return &failure{err: flaw.refusal.err, delay: delay}
	}
	return flaw.refusal
}

func (sim *simulator) answer(r request) *http.Response {
	stored := sim.objects[r.key]
	switch {
	case r.resource == "": // a discovery request names no resource
		return response(http.StatusOK, []byte("{}"))
	case r.resource == "nodes":
		return errorResponse(errForbidden)
	case r.resource == "selfsubjectaccessreviews":
		return response(http.StatusCreated, []byte(`{"status":{"allowed":true}}`))
	case r.writesEvent():
		event := decode[eventsv1.Event](r.body)
		sim.note("event %s: %s", event.Reason, event.Note)
		return response(http.StatusCreated, r.body)
	case r.isWatch():
		return sim.watch(r)
	case r.Method == http.MethodGet && r.name == "":
		return sim.listResponse(r)
	case r.isDryRun():
		return response(http.StatusCreated, r.body)
	case r.Method == http.MethodPost && r.name == "":
		created := key{r.resource, decode[metav1.PartialObjectMetadata](r.body).Name}
		return response(http.StatusCreated, sim.patch(created, json.RawMessage(r.body)))
	case r.Header.Get("Content-Type") == string(types.ApplyYAMLPatchType):
		return sim.write(r)
	case stored == nil:
		return errorResponse(apierrors.NewNotFound(schema.GroupResource{Resource: r.resource}, r.name))
	case r.Method == http.MethodGet && r.wantsMetadata():
		return response(http.StatusOK, metadataOf(stored))
	case r.Method == http.MethodGet:
		return response(http.StatusOK, stored)
	case r.Header.Get("Content-Type") == string(types.MergePatchType):
		return sim.write(r)
	case r.resource == "pods" && r.Header.Get("Content-Type") == string(types.StrategicMergePatchType):
		return sim.patchPodStatus(r)
	case r.resource == "pods" && (r.Method == http.MethodDelete || r.subresource == "eviction"):
		return sim.stopPod(r)
	case r.Method == http.MethodDelete:
		sim.remove(r.key)
		return response(http.StatusOK, stored)
	}
	sim.t.Errorf("the simulated API server does not support %s %s", r.Method, r.URL)
	return errorResponse(apierrors.NewBadRequest("unsupported"))
}

var errConflict = apierrors.NewConflict(schema.GroupResource{}, "", errors.New("the object has been modified"))

// write carries out a merge patch or a server-side apply. Lists are atomic, and field managers never conflict.
func (sim *simulator) write(r request) *http.Response {
	sent := decode[metav1.PartialObjectMetadata](r.body)
	stored := decode[metav1.PartialObjectMetadata](sim.objects[r.key])
	if sent.ResourceVersion != "" && sent.ResourceVersion != stored.ResourceVersion || sent.UID != "" && sent.UID != stored.UID {
		return errorResponse(errConflict)
	}
	patch := decode[object](r.body)
	if metadata, isSet := patch["metadata"].(object); isSet {
		delete(metadata, "resourceVersion")
		delete(metadata, "uid")
	}
	return response(http.StatusOK, sim.change(r.key, func(o object) {
		if r.Header.Get("Content-Type") == string(types.ApplyYAMLPatchType) {
			owned := r.URL.Path + " " + r.URL.Query().Get("fieldManager")
			prune(o, sim.applied[owned], patch)
			sim.applied[owned] = patch
		}
		merge(o, patch)
		if spec, _ := o["spec"].(object); r.resource == "services" && spec["clusterIP"] == nil {
			spec["clusterIP"] = "192.0.2.1"
		}
	}))
}

func (sim *simulator) listResponse(r request) *http.Response {
	items := []json.RawMessage{}
	for _, data := range sim.list(r.key) {
		items = append(items, data)
	}
	list := object{"metadata": object{"resourceVersion": strconv.Itoa(sim.version)}, "items": items}
	kind := kinds[r.resource]
	list["apiVersion"] = kind.GroupVersion().String()
	list["kind"] = kind.Kind + "List"
	return response(http.StatusOK, encode(list))
}

// watch opens a watch that begins with the present objects. It never expires, so no client asks to resume one.
func (sim *simulator) watch(r request) *http.Response {
	opened := &watch{key: r.key, stream: newStream(r.Context(), sim.lags[r.resource]), metadataOnly: r.wantsMetadata()}
	for _, data := range sim.list(r.key) {
		opened.notify("ADDED", data)
	}
	if r.URL.Query().Get("sendInitialEvents") == "true" {
		end := object{"metadata": object{"resourceVersion": strconv.Itoa(sim.version), "annotations": object{metav1.InitialEventsAnnotationKey: "true"}}}
		end["apiVersion"], end["kind"] = kinds[r.resource].ToAPIVersionAndKind()
		opened.notify("BOOKMARK", encode(end))
	}
	sim.watches = append(sim.watches, opened)
	return streamResponse(opened.stream)
}

func response(code int, body []byte) *http.Response {
	answer := streamResponse(io.NopCloser(bytes.NewReader(body)))
	answer.StatusCode = code
	answer.Status = strconv.Itoa(code) + " " + http.StatusText(code)
	return answer
}

func streamResponse(body io.ReadCloser) *http.Response {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}

func errorResponse(err *apierrors.StatusError) *http.Response {
	status := err.Status()
	status.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
	return response(int(status.Code), encode(status))
}

func sleep(ctx context.Context, d time.Duration) error {
	if d == 0 {
		return ctx.Err()
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}

func statusError(code int32, reason metav1.StatusReason, message string) *apierrors.StatusError {
	return &apierrors.StatusError{ErrStatus: metav1.Status{Status: metav1.StatusFailure, Code: code, Reason: reason, Message: message}}
}

const webhookDenial = `admission webhook "policy.example.com" denied the request: made up`

var (
	errForbidden     = statusError(http.StatusForbidden, metav1.StatusReasonForbidden, "forbidden: made up")
	errInvalid       = statusError(http.StatusUnprocessableEntity, metav1.StatusReasonInvalid, "invalid: made up")
	errDeniedWith500 = statusError(http.StatusInternalServerError, "", webhookDenial)
	errWebhookDown   = apierrors.NewInternalError(errors.New(`failed calling webhook "policy.example.com": context deadline exceeded`))
	errUnexplained   = apierrors.NewInternalError(errors.New("replace operation does not apply: doc is missing path"))
	errUnavailable   = apierrors.NewServiceUnavailable("made up")

	// admissionErrors has one error of each kind that admission control can return.
	admissionErrors = []*apierrors.StatusError{
		errForbidden, errInvalid, errDeniedWith500, errWebhookDown, errUnexplained,
		statusError(http.StatusBadRequest, "", webhookDenial),
		statusError(http.StatusConflict, "", webhookDenial),
		statusError(http.StatusInternalServerError, "", "insufficient quota to match these scopes: [made up]"),
	}
)
