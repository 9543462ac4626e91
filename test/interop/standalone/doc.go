// Package standalone operates router processes and the wamp command as docs/standalone.md describes. It has only tests.
//
//	make test-interop LEVEL=long PKG=./test/interop/standalone
package standalone
