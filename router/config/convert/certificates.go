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

// Bounds of the certificates that are read.
const (
	maxCertificates    = 1000
	maxCertificateSize = 1 << 20
)

// certificates returns the SHA-256 of the certificates in a folder, by their SHA-1, both in hex.
func certificates(folder string) map[string]string {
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

// certificate enables TLS on the port, and adds a comment with the command that creates its Secret.
func (o *output) certificate(certificate, key string, chain []string) {
	o.cluster.Spec.Listener.TLS = &v1alpha1.ListenerTLS{SecretName: o.cluster.Name + "-tls"}
	file := quoted(certificate)
	if len(chain) > 0 { // no file is written: it could be one of the user's
		file = fmt.Sprintf("<(cat %s %s)", file, quoted(chain...))
	}
	command := fmt.Sprintf("kubectl create secret tls %s --cert %s --key %s", o.cluster.Spec.Listener.TLS.SecretName, file, quoted(key))
	o.top.note("spec.listener.tls", "%s", "Create the Secret from your files:")
	o.top.notes = append(o.top.notes, note{"spec.listener.tls", "  " + command})
	o.hint("create the Secret of the certificate: see spec.listener.tls")
}

// authorities sets the authorities of client certificates.
func (o *output) authorities(files []string) {
	name := o.cluster.Name + "-client-ca"
	o.cluster.Spec.Listener.TLS.ClientCA = &v1alpha1.ClientCA{ConfigMapName: name}
	from := "--from-file ca.crt=" + quoted(files...)
	if len(files) > 1 {
		from = fmt.Sprintf(`--from-literal ca.crt="$(cat %s)"`, quoted(files...))
	}
	o.top.notes = append(o.top.notes, note{"spec.listener.tls", fmt.Sprintf("  kubectl create configmap %s %s", name, from)})
}

// quoted returns the words of a shell command, quoted where necessary.
func quoted(words ...string) string {
	out := make([]string, len(words))
	for i, word := range words {
		out[i] = sentence("%s", word)
		if word == "" || strings.Trim(word, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_./-") != "" {
			out[i] = "'" + strings.ReplaceAll(out[i], "'", `'\''`) + "'"
		}
	}
	return strings.Join(out, " ")
}
