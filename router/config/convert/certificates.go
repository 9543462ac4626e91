package convert

import (
	"crypto/sha1" //nolint:gosec // the fingerprints of Crossbar.io
	"crypto/sha256"
	"encoding/pem"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/wamp-operator/wamp-operator/api/v1alpha1"
)

// Limits for scanning a directory for client certificates: the number of entries, and the size of a file in bytes.
const (
	maxCertificates    = 1000
	maxCertificateSize = 1 << 20
)

// fingerprintsBySHA1 maps the SHA-1 fingerprint of each certificate in a directory to its SHA-256 fingerprint, both in hex.
func fingerprintsBySHA1(folder string) map[string]string {
	sums := map[string]string{}
	if folder == "" {
		return sums
	}
	entries, _ := os.ReadDir(folder)
	for _, entry := range entries[:min(len(entries), maxCertificates)] {
		info, err := entry.Info()
		switch strings.ToLower(filepath.Ext(entry.Name())) {
		case ".crt", ".cer", ".pem", ".cert":
		default:
			continue
		}
		if err != nil || !info.Mode().IsRegular() || info.Size() > maxCertificateSize {
			continue
		}
		content, _ := os.ReadFile(filepath.Join(folder, entry.Name()))
		for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
			if block.Type == "CERTIFICATE" {
				sums[fmt.Sprintf("%X", sha1.Sum(block.Bytes))] = fmt.Sprintf("%x", sha256.Sum256(block.Bytes)) //nolint:gosec // see above
			}
		}
	}
	return sums
}

// enableTLS enables TLS on the WampCluster's listener, and adds a YAML comment with the command that creates the
// certificate's Secret.
func (o *output) enableTLS(certificate, key string, chain []string) {
	o.cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: o.cluster.Name + "-tls"}
	file := shellQuote(certificate)
	// Use process substitution: writing the chain to a file could overwrite one of the user's files.
	if len(chain) > 0 {
		file = fmt.Sprintf("<(cat %s %s)", file, shellQuote(chain...))
	}
	command := fmt.Sprintf("kubectl create secret tls %s --cert %s --key %s", o.cluster.Spec.Listener.TLS.SecretName, file, shellQuote(key))
	o.clusterDoc.note("spec.listener.tls", "%s", "Create the Secret from your files:")
	o.clusterDoc.notes = append(o.clusterDoc.notes, note{"spec.listener.tls", "  " + command})
	o.hint("create the Secret of the certificate: see spec.listener.tls")
}

// setClientCA sets the listener's client CA to a ConfigMap, and adds a YAML comment with the command that creates it from
// files.
func (o *output) setClientCA(files []string) {
	name := o.cluster.Name + "-client-ca"
	o.cluster.Spec.Listener.TLS.ClientCA = &v1alpha1.ClientCA{ConfigMapName: name}
	from := "--from-file ca.crt=" + shellQuote(files...)
	if len(files) > 1 {
		from = fmt.Sprintf(`--from-literal ca.crt="$(cat %s)"`, shellQuote(files...))
	}
	o.clusterDoc.notes = append(o.clusterDoc.notes, note{"spec.listener.tls", fmt.Sprintf("  kubectl create configmap %s %s", name, from)})
}

// shellQuote joins words for a shell command, and quotes them where necessary.
func shellQuote(words ...string) string {
	out := make([]string, len(words))
	for i, word := range words {
		out[i] = safeSprintf("%s", word)
		if word == "" || strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-") != "" {
			out[i] = "'" + strings.ReplaceAll(out[i], "'", `'\''`) + "'"
		}
	}
	return strings.Join(out, " ")
}
