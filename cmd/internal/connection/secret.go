package connection

import (
	"bufio"
	"crypto/ed25519"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/wamp-operator/wamp-operator/cmd/internal/clientcmd"
	"github.com/wamp-operator/wamp-operator/internal/dialing"
	"github.com/wamp-operator/wamp-operator/internal/textinput"
)

func readSecret(file string) (string, error) {
	text, err := dialing.RereadFile(file)
	if err != nil {
		return "", fmt.Errorf("the secret: %w", err)
	}
	// The file is not converted, because a router may have the same bytes as its copy of the secret.
	secret := strings.TrimRight(string(text), "\r\n")
	if secret == "" {
		return "", fmt.Errorf("the secret: %s is empty", file)
	}
	return secret, nil
}

// readToken reads a ticket or token from file and trims surrounding white space, as routers and the wamp-service packages
// do.
func readToken(file string) (string, error) {
	token, err := readSecret(file)
	return strings.TrimSpace(token), err
}

// StdinIsTerminal reports whether standard input is a terminal, so that the user can be prompted for a secret.
func StdinIsTerminal(cmd *cobra.Command) bool {
	f, ok := cmd.InOrStdin().(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// PromptForSecret prompts for the secret of authID, without echo. It returns an error if standard input is not a terminal.
func PromptForSecret(cmd *cobra.Command, authID string) (string, error) {
	if !StdinIsTerminal(cmd) {
		return "", errors.New("there is no terminal to ask for the secret: write --secret-file FILE")
	}
	return Prompt(cmd, "Secret of "+authID+": ")
}

// Prompt reads a secret, which must not be empty, without showing it. Standard input must be a terminal.
func Prompt(cmd *cobra.Command, prompt string) (string, error) {
	fd := int(cmd.InOrStdin().(*os.File).Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return "", fmt.Errorf("reading the secret: %w", err)
	}
	defer func() { _ = term.Restore(fd, state) }() // an interrupted read leaves echo off
	fmt.Fprint(cmd.ErrOrStderr(), prompt)
	secret, err := clientcmd.Interruptible(cmd.Context(), func() ([]byte, error) { return term.ReadPassword(fd) })
	fmt.Fprintln(cmd.ErrOrStderr())
	if err != nil {
		return "", fmt.Errorf("reading the secret: %w", err)
	}
	if len(secret) == 0 {
		return "", errors.New("the secret is empty")
	}
	return string(secret), nil
}

// FirstLine reads a secret from the first line of standard input. Like a secret's file, the line is not converted.
func FirstLine(cmd *cobra.Command) (string, error) {
	in := bufio.NewReader(cmd.InOrStdin())
	line, err := clientcmd.Interruptible(cmd.Context(), func() (string, error) { return in.ReadString('\n') })
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("reading the secret: %w", err)
	}
	if err := textinput.Check([]byte(line)); err != nil {
		return "", fmt.Errorf("reading the secret: %w", err)
	}
	if line = strings.TrimRight(line, "\r\n"); line == "" {
		return "", errors.New("write the secret to standard input, as one line")
	}
	return line, nil
}

// parseKey parses a private key for cryptosign: either 32 bytes in hex (Autobahn's format) or PKCS #8 in PEM (OpenSSL's
// format).
func parseKey(text string) (ed25519.PrivateKey, error) {
	text = dialing.TrimBOM(text)
	if seed, err := hex.DecodeString(strings.TrimSpace(text)); err == nil && len(seed) == ed25519.SeedSize {
		return ed25519.NewKeyFromSeed(seed), nil
	}
	if block, _ := pem.Decode([]byte(text)); block != nil {
		if key, err := x509.ParsePKCS8PrivateKey(block.Bytes); err == nil {
			if key, ok := key.(ed25519.PrivateKey); ok {
				return key, nil
			}
		}
	}
	return nil, errors.New("the key for cryptosign is neither 32 bytes in hex nor an Ed25519 key in PEM (PKCS #8)")
}
