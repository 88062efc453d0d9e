package cifiles

import (
	"regexp"
	"strings"
)

// truth is a three-valued answer, ordered so that min is "and" and max is "or".
type truth int

const (
	no truth = iota
	maybe
	yes
)

func truthOf(b bool) truth {
	if b {
		return yes
	}
	return no
}

// operand is a value in a condition. Its text is unknown if its truth is maybe.
type operand struct {
	truth truth
	text  string
}

func literal(s string) operand { return operand{truthOf(s != ""), s} }

var token = regexp.MustCompile(`'(?:[^']|'')*'|"[^"]*"|/(?:[^/\\]|\\.)*/[a-z]*|[=!][=~]|&&|\|\||[$\w.{}*-]+|\S`)

// holds evaluates a condition of Actions or GitLab. A name that is not in known is unknown.
func holds(condition string, known map[string]string) truth {
	p := &parser{tokens: token.FindAllString(condition, 1000), known: known}
	if result := p.or(); len(p.tokens) == 0 {
		return result.truth
	}
	return maybe
}

type parser struct {
	tokens []string
	known  map[string]string
}

func (p *parser) take(t string) bool {
	if len(p.tokens) == 0 || p.tokens[0] != t {
		return false
	}
	p.tokens = p.tokens[1:]
	return true
}

func (p *parser) or() operand {
	v := p.and()
	for p.take("||") {
		v = operand{truth: max(v.truth, p.and().truth)}
	}
	return v
}

func (p *parser) and() operand {
	v := p.comparison()
	for p.take("&&") {
		v = operand{truth: min(v.truth, p.comparison().truth)}
	}
	return v
}

func (p *parser) comparison() operand {
	left := p.operand()
	for _, op := range []string{"==", "!=", "=~", "!~"} {
		if !p.take(op) {
			continue
		}
		right := p.operand()
		result := truthOf(left == right)
		if op[1] == '~' {
			result = matchRegexp(right.text, left.text)
		}
		if left.truth == maybe || right.truth == maybe {
			result = maybe
		}
		if op[0] == '!' {
			result = yes - result
		}
		return operand{truth: result}
	}
	return left
}

// matchRegexp matches a GitLab /pattern/flags.
func matchRegexp(pattern, text string) truth {
	end := strings.LastIndex(pattern, "/")
	if end < 1 {
		return maybe
	}
	re, err := regexp.Compile("(?" + pattern[end+1:] + ":" + pattern[1:end] + ")")
	if err != nil {
		return maybe
	}
	return truthOf(re.MatchString(text))
}

func (p *parser) operand() operand {
	if len(p.tokens) == 0 {
		return operand{truth: maybe}
	}
	t := p.tokens[0]
	p.tokens = p.tokens[1:]
	switch {
	case t == "!":
		return operand{truth: yes - p.operand().truth}
	case t == "(":
		v := p.or()
		p.take(")")
		return v
	case len(t) > 1 && (t[0] == '\'' || t[0] == '"'):
		return literal(t[1 : len(t)-1])
	case t[0] == '/':
		return literal(t)
	case t == "true", t == "false", t == "null":
		return operand{truth: truthOf(t == "true")}
	case p.take("("):
		return p.call(t)
	}
	name := strings.Trim(t, "${}")
	if strings.HasPrefix(name, "github.event.pull_request") || strings.HasPrefix(name, "CI_MERGE_REQUEST_") {
		return literal("")
	}
	if text, ok := p.known[name]; ok {
		return literal(text)
	}
	return operand{truth: maybe}
}

func (p *parser) call(name string) operand {
	var args []operand
	for len(p.tokens) > 0 && !p.take(")") {
		args = append(args, p.or())
		p.take(",")
	}
	switch name {
	case "always", "success":
		return operand{truth: yes}
	case "failure", "cancelled":
		return operand{truth: no}
	}
	test := map[string]func(string, string) bool{"startsWith": strings.HasPrefix, "endsWith": strings.HasSuffix, "contains": strings.Contains}[name]
	if test == nil || len(args) != 2 || args[0].truth == maybe || args[1].truth == maybe {
		return operand{truth: maybe}
	}
	return operand{truth: truthOf(test(strings.ToLower(args[0].text), strings.ToLower(args[1].text)))}
}
