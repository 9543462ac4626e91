package outgoing

import (
	"bytes"
	"fmt"
	"net/http"
	"time"

	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/router/auth"
	"github.com/wamp-operator/wamp-operator/router/config"
	"github.com/wamp-operator/wamp-operator/router/internal/registry"
	"github.com/wamp-operator/wamp-operator/router/wamp"
)

// Plan holds the webhooks and HTTP services that the router's manifests declare, with their Secret references resolved.
type Plan struct {
	// Problems holds an error for each webhook or HTTP service that cannot send requests.
	Problems []error

	webhooks map[webhookKey]*webhookSpec
	services map[registry.ProcedureKey]*serviceSpec
}

type webhookKey struct{ realm, name string }

type webhookSpec struct {
	target
	match                    wamp.Match
	uri                      string
	maxAge                   time.Duration
	queueLength, concurrency int
}

type serviceSpec struct {
	target
	invoke               registry.Policy
	format               format
	idempotent           bool
	retries, maxResponse int
}

// target is a compiled v1alpha1.HTTPTarget.
type target struct {
	url, method string
	header      http.Header
	secret      []byte // nil if requests are not signed
	timeout     time.Duration
	problem     error // why no request can be sent
}

// Compile returns the Plan for docs, which must be validated. If a target is unusable, for example because a Secret is
// missing, a webhook still queues its events, but an HTTP service is left out.
func Compile(docs *config.Documents) *Plan {
	p := &Plan{webhooks: map[webhookKey]*webhookSpec{}, services: map[registry.ProcedureKey]*serviceSpec{}}
	served := map[string]*v1alpha1.WampRealm{}
	for _, realm := range docs.Realms {
		served[realm.Spec.Realm] = realm
		for i := range realm.Spec.Webhooks {
			p.addWebhook(docs, realm, &realm.Spec.Webhooks[i])
		}
	}
	for _, procedure := range docs.Procedures {
		if realm := served[procedure.Spec.Realm]; procedure.Spec.HTTP != nil && realm != nil {
			p.addService(docs, procedure.Namespace, &procedure.Spec, realm.Spec.Dialect)
		}
	}
	return p
}

func (p *Plan) addWebhook(docs *config.Documents, realm *v1alpha1.WampRealm, from *v1alpha1.Webhook) {
	spec := &webhookSpec{uri: from.URI, maxAge: from.MaxAge.Duration, queueLength: int(*from.QueueLength), concurrency: int(*from.Concurrency)}
	spec.match, _ = wamp.ParseMatch(string(from.Match))
	if spec.problem = spec.compile(docs, realm.Namespace, &from.HTTPTarget); spec.problem != nil {
		p.Problems = append(p.Problems, fmt.Errorf("webhook %s of realm %s cannot send events: %w", from.Name, realm.Spec.Realm, spec.problem))
	}
	p.webhooks[webhookKey{realm.Spec.Realm, from.Name}] = spec
}

func (p *Plan) addService(docs *config.Documents, namespace string, from *v1alpha1.WampProcedureSpec, dialect v1alpha1.Dialect) {
	spec := &serviceSpec{format: jsonFormat{}, idempotent: ptr.Deref(from.Idempotent, false), retries: int(*from.HTTP.Retries), maxResponse: int(*from.HTTP.MaxResponseBytes)}
	if err := spec.compile(docs, namespace, &from.HTTP.HTTPTarget); err != nil {
		p.Problems = append(p.Problems, fmt.Errorf("procedure %s of realm %s cannot call its HTTP service: %w", from.URI, from.Realm, err))
		return
	}
	if from.HTTP.Format == v1alpha1.FormatRequest {
		spec.format = requestFormat{crossbar: dialect == v1alpha1.DialectCrossbar}
	}
	spec.invoke, _ = registry.ParsePolicy(string(from.Invoke))
	match, _ := wamp.ParseMatch(string(from.Match))
	p.services[registry.ProcedureKey{Realm: from.Realm, Match: match, URI: from.URI}] = spec
}

func (t *target) compile(docs *config.Documents, namespace string, from *v1alpha1.HTTPTarget) (err error) {
	t.url, t.method, t.timeout, t.header = from.URL, from.Method, from.Timeout.Duration, http.Header{}
	if ref := from.URLSecretRef; ref != nil {
		value, err := secretValue(docs, namespace, ref)
		if err != nil {
			return err
		}
		if t.url = string(value); !v1alpha1.ValidTargetURL(t.url) {
			return fmt.Errorf("the key %s of the Secret %s is not an http or https URL without user, password and '#'", ref.Key, ref.Name)
		}
	}
	if err := docs.Egress().CheckURL(t.url); err != nil {
		return err
	}
	for _, h := range from.Headers {
		if ref := h.SecretRef; ref != nil {
			value, err := secretValue(docs, namespace, ref)
			if err != nil {
				return err
			}
			if h.Value = string(value); !v1alpha1.ValidHeaderValue(h.Value) {
				return fmt.Errorf("the key %s of the Secret %s has a line break or control character, which a header cannot have", ref.Key, ref.Name)
			}
		}
		t.header.Add(h.Name, h.Value)
	}
	if from.SigningSecretRef != nil {
		t.secret, err = secretValue(docs, namespace, from.SigningSecretRef)
	}
	return err
}

func secretValue(docs *config.Documents, namespace string, ref *v1alpha1.SecretKeyReference) ([]byte, error) {
	data, _ := docs.Secret(namespace, ref.Name)
	value := bytes.TrimSpace(data[ref.Key])
	if len(value) == 0 {
		return nil, fmt.Errorf("%w with a value for the key %s", &auth.MissingSecretError{Namespace: namespace, Name: ref.Name}, ref.Key)
	}
	return value, nil
}
