package main

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"strings"
)

// mutant is one small change of a condition.
type mutant struct {
	// name consists of the function's name, the kind of change and the changed code. It stays the same when lines move.
	name     string
	position token.Position
}

// rewriter compiles all mutants into the source of a package. mutated(n) selects one at run time, so one build serves all.
type rewriter struct {
	mutants []mutant
	files   *token.FileSet

	source   string
	function string
}

// boundaryMutations maps each ordering operator to the one that differs only for equal operands, such as < to <=.
var boundaryMutations = map[token.Token]token.Token{token.LSS: token.LEQ, token.LEQ: token.LSS, token.GTR: token.GEQ, token.GEQ: token.GTR}

// timeBoundaryMutations maps time.Time's Before to After and back. The negated counterpart differs from the original only for equal
// times.
var timeBoundaryMutations = map[string]string{"Before": "After", "After": "Before"}

// rewrite returns source with all mutations inserted, each guarded by a call of mutated.
func (r *rewriter) rewrite(path, source string) (string, error) {
	file, err := parser.ParseFile(r.files, path, source, parser.SkipObjectResolution)
	if err != nil {
		return "", err
	}
	r.source = source
	return source[:r.offset(file.Pos())] + r.children(file), nil
}

func (r *rewriter) offset(p token.Pos) int { return r.files.Position(p).Offset }

func (r *rewriter) text(n ast.Node) string { return r.source[r.offset(n.Pos()):r.offset(n.End())] }

// add records a mutant, and returns a Go expression that is true while that mutant is active.
func (r *rewriter) add(kind string, n ast.Node) string {
	code := strings.Join(strings.Fields(r.text(n)), " ")
	r.mutants = append(r.mutants, mutant{name: fmt.Sprintf("%s: %s %s", r.function, kind, code), position: r.files.Position(n.Pos())})
	return fmt.Sprintf("mutated(%d)", len(r.mutants))
}

// children returns the source of parent, with mutations inserted into all nested conditions.
func (r *rewriter) children(parent ast.Node) string {
	var out strings.Builder
	done := r.offset(parent.Pos())
	replace := func(n ast.Node, with string) {
		out.WriteString(r.source[done:r.offset(n.Pos())] + with)
		done = r.offset(n.End())
	}
	conditions := map[ast.Node]bool{}
	ast.Inspect(parent, func(n ast.Node) bool {
		e, isExpression := n.(ast.Expr)
		switch {
		case n == parent:
		case conditions[n] && !isLogical(e):
			replace(n, r.operand(e, token.LOR))
			return false
		case isExpression && (isLogical(e) || r.isOrderingComparison(e)):
			replace(n, r.expression(e))
			return false
		}
		if function, ok := n.(*ast.FuncDecl); ok {
			r.function = function.Name.Name
		}
		for _, condition := range conditionsOf(n) {
			conditions[condition] = true
		}
		return true
	})
	return out.String() + r.source[done:r.offset(parent.End())]
}

// conditionsOf returns the conditions of a statement, and the comparisons that it returns.
func conditionsOf(n ast.Node) (conditions []ast.Expr) {
	switch n := n.(type) {
	case *ast.IfStmt:
		return []ast.Expr{n.Cond}
	case *ast.ForStmt:
		if n.Cond != nil {
			return []ast.Expr{n.Cond}
		}
	case *ast.SwitchStmt:
		for _, clause := range n.Body.List {
			if n.Tag == nil {
				conditions = append(conditions, clause.(*ast.CaseClause).List...)
			}
		}
	case *ast.ReturnStmt:
		for _, result := range n.Results {
			if b, ok := result.(*ast.BinaryExpr); ok && b.Op.Precedence() == token.EQL.Precedence() {
				conditions = append(conditions, result)
			}
		}
	}
	return conditions
}

func isLogical(e ast.Expr) bool {
	b, ok := ast.Unparen(e).(*ast.BinaryExpr)
	return ok && (b.Op == token.LAND || b.Op == token.LOR)
}

func (r *rewriter) isOrderingComparison(e ast.Expr) bool { return r.withMutatedBoundary(e) != "" }

// withMutatedBoundary returns the source of the comparison e with its boundary changed, such as a <= b for a < b. It returns "" if e is
// not an ordering comparison.
func (r *rewriter) withMutatedBoundary(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.BinaryExpr:
		if op, ok := boundaryMutations[e.Op]; ok {
			return fmt.Sprintf("%s %s %s", r.text(e.X), op, r.text(e.Y))
		}
	case *ast.CallExpr:
		if method, ok := e.Fun.(*ast.SelectorExpr); ok && timeBoundaryMutations[method.Sel.Name] != "" && len(e.Args) == 1 {
			return fmt.Sprintf("!%s.%s(%s)", r.text(method.X), timeBoundaryMutations[method.Sel.Name], r.text(e.Args[0]))
		}
	}
	return ""
}

// expression returns the source of e with its mutations inserted.
func (r *rewriter) expression(e ast.Expr) string {
	switch {
	case isLogical(e):
		b := ast.Unparen(e).(*ast.BinaryExpr)
		return fmt.Sprintf("(%s %s %s)", r.operand(b.X, b.Op), b.Op, r.operand(b.Y, b.Op))
	case r.isOrderingComparison(e):
		selected := r.add("shift", e)
		return fmt.Sprintf("(%s && %s || !%s && %s)", selected, r.withMutatedBoundary(e), selected, r.children(e))
	}
	return r.children(e)
}

// operand returns the source of e, an operand of && or ||, with mutations that negate or drop it. A whole condition is
// treated as an operand of ||, so dropping it makes it false.
func (r *rewriter) operand(e ast.Expr, of token.Token) string {
	b, _ := ast.Unparen(e).(*ast.BinaryExpr)
	if isLogical(e) && b.Op == of {
		return r.expression(e)
	}
	negatable := fmt.Sprintf("((%s) != %s)", r.expression(e), r.add("negate", e))
	if of == token.LAND {
		return fmt.Sprintf("(%s || %s)", r.add("drop", e), negatable)
	}
	return fmt.Sprintf("(!%s && %s)", r.add("drop", e), negatable)
}
