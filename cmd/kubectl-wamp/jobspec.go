package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	random "k8s.io/apimachinery/pkg/util/rand"
	"k8s.io/utils/ptr"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
	"github.com/wamp-operator/wamp-operator/controllers/resource"
)

const (
	benchContainer = "bench"
	// luggageDir is where the pod finds the files of the log-in.
	luggageDir = "/etc/wamp-bench"
	// longest is when a Job ends that was started without an end, and whose command is gone.
	longest = 24 * time.Hour
	// keep is how long a Job stays whose command could not remove it.
	keep = 5 * time.Minute
	// hold is how long calls wait for a callee.
	hold = 10 * time.Second
)

// luggage returns the files that the pod needs to log in, and the flags that name them and the realm.
func (d *door) luggage(ctx context.Context) (files map[string][]byte, flags []string, err error) {
	if err := d.at.CheckAuthID(); err != nil {
		return nil, nil, err
	}
	scheme := "ws"
	files = map[string][]byte{}
	add := func(flag, name string, content []byte) {
		files[name] = content
		flags = append(flags, "--"+flag+"="+luggageDir+"/"+name)
	}
	if d.cluster.Spec.Listener.TLS != nil {
		scheme = "wss"
		certificate, err := d.certificate(ctx)
		if err != nil {
			return nil, nil, fmt.Errorf("reading the certificate of the routers: %w", err)
		}
		name, err := nameIn(certificate)
		if err != nil {
			return nil, nil, err
		}
		add("ca-file", "ca.crt", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Raw}))
		flags = append(flags, "--server-name="+name)
	}
	for flag, path := range map[string]string{"cert-file": d.at.CertFile, "key-file": d.at.KeyFile} {
		if path == "" {
			continue
		}
		content, err := os.ReadFile(path)
		if err != nil {
			return nil, nil, err
		}
		add(flag, flag, content)
	}
	if method := d.at.Method; method != "" {
		flags = append(flags, "--method="+method, "--authid="+d.at.AuthID)
		if method != "anonymous" && method != "tls" {
			secret, err := d.at.Secret(func() (string, error) { return d.secret, nil })
			if err != nil {
				return nil, nil, err
			}
			add("secret-file", "secret", []byte(secret))
		}
	}
	host := resource.ClientServiceName(d.cluster.Name) + "." + d.cluster.Namespace + ".svc"
	port := strconv.Itoa(int(resource.ServicePort(d.cluster)))
	slices.Sort(flags)
	return files, append([]string{"--address=" + scheme + "://" + net.JoinHostPort(host, port) + "/ws", "--realm=" + d.at.Realm}, flags...), nil
}

// certificate returns that of a router. The way through the API server leads to the pod and nowhere else, so a pod of the
// Job can trust this certificate, whoever issued it.
func (d *door) certificate(ctx context.Context) (*x509.Certificate, error) {
	cfg, err := d.config()
	if err != nil {
		return nil, err
	}
	_, address, _ := strings.Cut(cfg.Addresses[0], "://")
	c, err := d.dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	secure := tls.Client(c, cfg.TLS)
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, err
	}
	return secure.ConnectionState().PeerCertificates[0], nil
}

// nameIn returns a name for which a certificate is good.
func nameIn(certificate *x509.Certificate) (string, error) {
	switch {
	case len(certificate.DNSNames) > 0:
		return strings.Replace(certificate.DNSNames[0], "*", "any", 1), nil
	case len(certificate.IPAddresses) > 0:
		return certificate.IPAddresses[0].String(), nil
	}
	return "", errors.New("the certificate of the routers has no name, so no client can verify it")
}

// job returns the Job. It runs where and as the routers do, whose image the nodes have.
func (d *door) job(image string, args []string, duration time.Duration, luggage bool) *batchv1.Job {
	router := &d.routers[0]
	container := corev1.Container{
		Name: benchContainer, Args: append([]string{"bench", "-o", "json"}, args...),
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
			corev1.ResourceCPU: apiresource.MustParse("100m"), corev1.ResourceMemory: apiresource.MustParse("64Mi"),
		}},
	}
	for _, c := range router.Spec.Containers {
		if c.Name == resource.ContainerName {
			container.Image, container.ImagePullPolicy, container.SecurityContext = c.Image, c.ImagePullPolicy, c.SecurityContext
		}
	}
	if image != "" {
		container.Image, container.ImagePullPolicy = image, ""
	}
	spec := corev1.PodSpec{
		RestartPolicy: corev1.RestartPolicyNever, AutomountServiceAccountToken: ptr.To(false),
		SecurityContext: router.Spec.SecurityContext, ImagePullSecrets: d.pullSecrets(),
		NodeSelector: d.cluster.Spec.Pod.NodeSelector, Tolerations: d.cluster.Spec.Pod.Tolerations,
	}
	job := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace: d.cluster.Namespace, Name: d.cluster.Name + "-bench-" + random.String(5),
		Labels: map[string]string{"app.kubernetes.io/name": "wamp-bench", "app.kubernetes.io/instance": d.cluster.Name},
	}}
	if luggage {
		container.VolumeMounts = []corev1.VolumeMount{{Name: "login", MountPath: luggageDir, ReadOnly: true}}
		spec.Volumes = []corev1.Volume{{Name: "login", VolumeSource: corev1.VolumeSource{Secret: &corev1.SecretVolumeSource{SecretName: job.Name}}}}
	}
	if duration <= 0 {
		duration = longest
	}
	spec.Containers = []corev1.Container{container}
	job.Spec = batchv1.JobSpec{
		BackoffLimit: ptr.To[int32](0), TTLSecondsAfterFinished: ptr.To(int32(keep.Seconds())),
		ActiveDeadlineSeconds: ptr.To(int64((duration + startPatience + keep).Seconds())),
		Template:              corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: job.Labels}, Spec: spec},
	}
	return job
}

// pullSecrets returns those of a router's pod, which include the operator's default, and those of the spec that the pod
// does not have yet.
func (d *door) pullSecrets() []corev1.LocalObjectReference {
	var secrets []corev1.LocalObjectReference
	for _, secret := range slices.Concat(d.routers[0].Spec.ImagePullSecrets, d.cluster.Spec.ImagePullSecrets) {
		if !slices.Contains(secrets, secret) {
			secrets = append(secrets, secret)
		}
	}
	return secrets
}

// belonging returns the metadata of an object that is deleted with the Job.
func belonging(job *batchv1.Job) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: job.Namespace, Name: job.Name, Labels: job.Labels,
		OwnerReferences: []metav1.OwnerReference{{APIVersion: "batch/v1", Kind: "Job", Name: job.Name, UID: job.UID}},
	}
}

// secretOf returns the Secret with the files of the log-in.
func secretOf(job *batchv1.Job, files map[string][]byte) *corev1.Secret {
	return &corev1.Secret{ObjectMeta: belonging(job), Data: files}
}

// procedureOf declares the procedure that bench registers. Calls wait while its callees are on their way from a router that
// stops to another one.
func procedureOf(job *batchv1.Job, cluster, realm, uri string) *v1alpha1.WampProcedure {
	return &v1alpha1.WampProcedure{ObjectMeta: belonging(job), Spec: v1alpha1.WampProcedureSpec{
		ClusterRef: v1alpha1.ClusterReference{Name: cluster}, Realm: realm, URI: uri,
		Match: v1alpha1.MatchExact, Invoke: v1alpha1.InvokeRoundRobin, Hold: &metav1.Duration{Duration: hold},
	}}
}
