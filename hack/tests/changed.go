package main

import (
	"bytes"
	"fmt"
	"go/ast"
	"go/parser"
	"go/scanner"
	"go/token"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

// test is a test function that is new or changed.
type test struct {
	dir, name string
	isNew     bool
}

// changedTests returns the test functions in the working tree of repo that a commit lacks, or has with other code.
// Comments and layout do not count, nor does a move to another file of the package. The result is sorted.
func changedTests(repo, commit string) ([]test, error) {
	changed, err := git(repo, "diff", "--name-only", "--no-renames", "-z", commit, "--", "*_test.go")
	if err != nil {
		return nil, err
	}
	untracked, err := git(repo, "ls-files", "--others", "--exclude-standard", "-z", "--", "*_test.go")
	if err != nil {
		return nil, err
	}
	released, err := git(repo, "ls-tree", "-r", "--name-only", "-z", commit)
	if err != nil {
		return nil, err
	}
	before, now := map[test]string{}, map[test]string{}
	for file := range bytes.SplitSeq(slices.Concat(changed, untracked), []byte{0}) {
		name := string(file)
		if name == "" || strings.Contains("/"+name, "/testdata/") {
			continue
		}
		source, err := os.ReadFile(filepath.Join(repo, name))
		if err == nil {
			err = addTests(now, name, source)
		}
		if err != nil && !os.IsNotExist(err) {
			return nil, err
		}
		if !strings.Contains("\x00"+string(released), "\x00"+name+"\x00") {
			continue
		}
		source, err = git(repo, "show", commit+":"+name)
		if err == nil {
			err = addTests(before, name, source)
		}
		if err != nil {
			return nil, err
		}
	}
	var tests []test
	for _, t := range slices.SortedFunc(maps.Keys(now), compareTests) {
		if code, existed := before[t]; code != now[t] {
			tests = append(tests, test{dir: t.dir, name: t.name, isNew: !existed})
		}
	}
	return tests, nil
}

func compareTests(a, b test) int { return strings.Compare(a.dir+" "+a.name, b.dir+" "+b.name) }

// addTests adds the test functions of a file to tests, each with its tokens.
func addTests(tests map[test]string, name string, source []byte) error {
	files := token.NewFileSet()
	file, err := parser.ParseFile(files, name, source, parser.SkipObjectResolution)
	if err != nil {
		return err
	}
	for _, declaration := range file.Decls {
		function, ok := declaration.(*ast.FuncDecl)
		if !ok || function.Recv != nil || !isTest(function.Name.Name) {
			continue
		}
		code := source[files.Position(function.Pos()).Offset:files.Position(function.End()).Offset]
		tests[test{dir: path.Dir(name), name: function.Name.Name}] = tokensOf(code)
	}
	return nil
}

// isTest reports whether go test -run runs a function. It runs a fuzz target with its seed inputs.
func isTest(name string) bool {
	return name != "TestMain" && (strings.HasPrefix(name, "Test") || strings.HasPrefix(name, "Fuzz"))
}

// tokensOf returns code without comments and layout.
func tokensOf(code []byte) string {
	var s scanner.Scanner
	s.Init(token.NewFileSet().AddFile("", -1, len(code)), code, nil, 0)
	var tokens strings.Builder
	for {
		_, kind, text := s.Scan()
		switch kind {
		case token.EOF:
			return tokens.String()
		case token.SEMICOLON, token.COMMA: // line breaks add these
		default:
			fmt.Fprintln(&tokens, kind, text)
		}
	}
}

func git(repo string, args ...string) ([]byte, error) {
	command := exec.Command("git", args...)
	command.Dir = repo
	var stderr strings.Builder
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("git %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(stderr.String()))
	}
	return out, nil
}
