package cel

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"
)

// token matches a string in single quotes, a name or number, an operator of two characters, or any other character.
var token = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`'(?:[^'\\]|\\.)*'|\w+|&&|\|\||[=!<>]=|\S`)
})

// Compile compiles a CEL expression whose only variable is self.
func Compile(source string) (Program, error) {
	p := parser{tokens: token().FindAllString(source, -1), variables: []string{"self"}}
	root := p.expression()
	if len(p.tokens) > 0 {
		p.unsupported(p.tokens[0])
	}
	if p.err != nil {
		return Program{}, fmt.Errorf("compiling the rule %q: %w", source, p.err)
	}
	return Program{root: root}, nil
}

// parser is a recursive-descent parser for CEL, with one method for each level of precedence.
type parser struct {
	// tokens holds the unparsed input. The first error clears it, which ends every parsing loop.
	tokens    []string
	variables []string
	err       error
}

func (p *parser) unsupported(what string) expression {
	if p.err == nil {
		p.err = fmt.Errorf("%q is not supported here", what)
	}
	p.tokens = nil
	return nil
}

// peek returns the next token, or "" at the end.
func (p *parser) peek() string {
	if len(p.tokens) == 0 {
		return ""
	}
	return p.tokens[0]
}

func (p *parser) next() string {
	next := p.peek()
	if next == "" {
		p.unsupported("the end")
		return ""
	}
	p.tokens = p.tokens[1:]
	return next
}

// accept consumes the next token if it is the given one.
func (p *parser) accept(want string) bool {
	if p.peek() != want {
		return false
	}
	p.next()
	return true
}

func (p *parser) expect(want string) {
	have := p.next()
	if have != want {
		p.unsupported(have)
	}
}

func (p *parser) expression() expression {
	condition := p.or()
	if !p.accept("?") {
		return condition
	}
	then := p.or()
	p.expect(":")
	return conditional(condition, then, p.expression())
}

func (p *parser) or() expression {
	left := p.and()
	for p.accept("||") {
		left = logical(true, left, p.and())
	}
	return left
}

func (p *parser) and() expression {
	left := p.relation()
	for p.accept("&&") {
		left = logical(false, left, p.relation())
	}
	return left
}

func (p *parser) relation() expression {
	left := p.addition()
	for slices.Contains([]string{"==", "!=", "<", "<=", ">", ">=", "in"}, p.peek()) {
		operator := p.next()
		left = p.call(operator, left, p.addition())
	}
	return left
}

func (p *parser) addition() expression {
	left := p.negation()
	for p.accept("+") {
		left = p.call("+", left, p.negation())
	}
	return left
}

func (p *parser) negation() expression {
	if p.accept("!") {
		return p.call("!", p.negation())
	}
	return p.member()
}

func (p *parser) member() expression {
	target := p.primary()
	for {
		switch {
		case p.accept("["):
			target = p.call("[]", target, p.expression())
			p.expect("]")
		case p.accept("."):
			target = p.afterDot(target)
		default:
			return target
		}
	}
}

// afterDot parses a field, a method or a macro.
func (p *parser) afterDot(target expression) expression {
	name := p.next()
	if strings.IndexFunc(name, unicode.IsLetter) != 0 {
		return p.unsupported(name)
	}
	if !p.accept("(") {
		return selection(target, name)
	}
	fold := macros[name]
	if fold == nil {
		return p.call(name, slices.Insert(p.expressions(")"), 0, target)...)
	}
	element := p.next()
	p.expect(",")
	outer := p.variables
	p.variables = append(p.variables, element)
	body := p.expression()
	p.variables = outer
	p.expect(")")
	return comprehension(fold, target, element, body)
}

func (p *parser) primary() expression {
	first := p.next()
	switch {
	case first == "(":
		inner := p.expression()
		p.expect(")")
		return inner
	case first == "[":
		return list(p.expressions("]"))
	case first == "true", first == "false":
		return constant(first == "true")
	case first == "has":
		return p.has()
	case p.accept("("):
		return p.call(first, p.expressions(")")...)
	case slices.Contains(p.variables, first):
		return variable(first)
	}
	return p.literal(first)
}

func (p *parser) literal(text string) expression {
	number, err := strconv.ParseInt(text, 10, 64)
	if err == nil {
		return constant(number)
	}
	if len(text) < 2 || text[0] != '\'' {
		return p.unsupported(text)
	}
	var value strings.Builder
	for rest := text[1 : len(text)-1]; rest != ""; {
		character, _, tail, err := strconv.UnquoteChar(rest, '\'')
		if err != nil {
			return p.unsupported(text)
		}
		value.WriteRune(character)
		rest = tail
	}
	return constant(value.String())
}

// has parses the argument of CEL's has() macro, such as self.a.b.
func (p *parser) has() expression {
	p.expect("(")
	object := p.primary()
	p.expect(".")
	name := p.next()
	for p.accept(".") {
		object = selection(object, name)
		name = p.next()
	}
	p.expect(")")
	return presence(object, name)
}

// expressions parses a list with commas, and its closing bracket.
func (p *parser) expressions(closing string) []expression {
	if p.accept(closing) {
		return nil
	}
	all := []expression{p.expression()}
	for p.accept(",") {
		all = append(all, p.expression())
	}
	p.expect(closing)
	return all
}

func (p *parser) call(name string, arguments ...expression) expression {
	ofOne := unaryFunctions[name]
	ofTwo := binaryFunctions[name]
	switch {
	case len(arguments) == 1 && ofOne != nil:
		return func(s *scope) any { return ofOne(arguments[0](s)) }
	case len(arguments) == 2 && ofTwo != nil:
		return func(s *scope) any { return ofTwo(arguments[0](s), arguments[1](s)) }
	}
	return p.unsupported(name)
}
