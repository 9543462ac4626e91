// Package terminal makes text that WAMP clients have chosen safe for an administrator's terminal. It escapes such text in
// plain output, JSON and YAML, and quotes it in the command lines that messages suggest.
package terminal
