package arm

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// expr is a literal, a function call, or an index into its first argument.
type expr struct {
	literal  digest.Value
	name     string // of the function; "" for an index
	spelling string // of name, which is in lower case
	args     []expr
}

var token = regexp.MustCompile(`'(?:[^']|'')*'|-?\d+\b|[\w$]+|\S`)

// parser holds the remaining tokens.
type parser []string

func (p *parser) take(want string) bool {
	found := len(*p) > 0 && (*p)[0] == want
	if found {
		p.next()
	}
	return found
}

func (p *parser) next() (tok string) {
	if len(*p) > 0 {
		tok, *p = (*p)[0], (*p)[1:]
	}
	return tok
}

var errSyntax = errors.New("the expression is invalid; correct it, or start a literal with [[")

// parseText parses a string of a template.
func parseText(text string) (expr, error) {
	switch {
	case !strings.HasPrefix(text, "[") || !strings.HasSuffix(text, "]"):
		return expr{literal: digest.StringOf(text)}, nil
	case strings.HasPrefix(text, "[["):
		return expr{literal: digest.StringOf(text[1:])}, nil
	}
	p := parser(token.FindAllString(text[1:len(text)-1], -1))
	if len(p) > maxTokens {
		return expr{}, errors.New("the expression is too long; move parts of it to variables")
	}
	e, err := p.expr()
	if err == nil && len(p) > 0 {
		err = errSyntax
	}
	return e, err
}

func (p *parser) expr() (expr, error) {
	e, err := p.primary()
	for err == nil {
		var key expr
		switch {
		case p.take("."):
			key.literal = digest.StringOf(p.next())
		case p.take("["):
			if key, err = p.expr(); err == nil && !p.take("]") {
				err = errSyntax
			}
		default:
			return e, nil
		}
		e = expr{args: []expr{e, key}}
	}
	return e, err
}

func (p *parser) primary() (expr, error) {
	tok := p.next()
	if n, err := strconv.ParseInt(tok, 10, 64); err == nil {
		return expr{literal: digest.IntOf(n)}, nil
	}
	if len(tok) > 1 && tok[0] == '\'' {
		return expr{literal: digest.StringOf(strings.ReplaceAll(tok[1:len(tok)-1], "''", "'"))}, nil
	}
	if p.take(".") { // a function of the template
		tok += "." + p.next()
	}
	e := expr{name: strings.ToLower(tok), spelling: tok}
	if !p.take("(") {
		return e, errSyntax
	}
	if e.name == "newguid" || e.name == "utcnow" {
		return e, fmt.Errorf(`the function %s differs in every plan, so it cannot be approved; give the parameter a value in the step's "parameters" file, or pass one to its module`, tok)
	}
	if _, known := signature(e.name); !known {
		return e, fmt.Errorf("the function %s is not supported; replace it with a value", tok)
	}
	for !p.take(")") {
		if len(e.args) > 0 && !p.take(",") {
			return e, errSyntax
		}
		arg, err := p.expr()
		if err != nil {
			return e, err
		}
		e.args = append(e.args, arg)
	}
	return e, nil
}
