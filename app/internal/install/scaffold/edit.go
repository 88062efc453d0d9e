package scaffold

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/chant-bot/chant/engine/drivers/declare"
	"github.com/chant-bot/chant/engine/project"
)

// encode returns JSON on one line, with a space after each comma and colon.
func encode[T string | []string | map[string]string | rootEntry | ruleEntry | envEntry | envSettings | policyEntry | ownersRule](v T) string {
	var b bytes.Buffer
	enc := json.NewEncoder(&b)
	enc.SetEscapeHTML(false)
	enc.SetIndent("", "\t")
	_ = enc.Encode(v) //nolint:errchkjson // these types always encode
	return strings.NewReplacer(",\n", ", ", "\n", "", "\t", "").Replace(b.String())
}

// document is a declaration file that is edited by insertions only, so that its comments and
// layout stay as they are. After an error, edits do nothing.
type document struct {
	name, text string
	err        error
}

// addAt adds items to the object or list at a path of fields, and creates what is missing of it.
func (d *document) addAt(fields []string, brackets string, items ...string) {
	find := func(n *project.Node) *project.Node {
		for _, name := range fields {
			n = n.Get(name)
		}
		return n
	}
	if top := d.parse(); top != nil && find(top) == nil {
		last := len(fields) - 1
		d.addAt(fields[:last], "{}", member(fields[last], brackets[:1]+strings.Join(items, ", ")+brackets[1:]))
		return
	}
	d.add(find, items...)
}

func (d *document) parse() (top *project.Node) {
	if d.err == nil && (!utf8.ValidString(d.text) || strings.Contains(d.text, "\x00")) {
		d.err = fmt.Errorf("%s cannot be extended; save it as UTF-8", d.name)
	}
	if d.err == nil {
		top, d.err = declare.Parse([]byte(d.text), d.name)
	}
	return top
}

// add appends items, in JSON syntax, to the object or list that find returns.
func (d *document) add(find func(top *project.Node) *project.Node, items ...string) {
	if len(items) == 0 {
		return
	}
	top := d.parse()
	if top == nil {
		return
	}
	n, newline := find(top), "\n"
	if strings.Contains(d.text, "\r\n") {
		newline = "\r\n"
	}
	start, yaml := d.lineStart(n.Line), !strings.Contains(d.name, ".json")
	for range n.Column - 1 { // a column counts characters in YAML, and bytes in JSON
		size := 1
		if yaml {
			_, size = utf8.DecodeRuneInString(d.text[start:])
		}
		start += size
	}
	if c := d.text[start]; c != '{' && c != '[' {
		d.addToBlock(n, newline, items)
		return
	}
	last, closing, comma := ends(d.text, start, yaml)
	empty := last == start+1
	lineEnd := last + strings.IndexAny(d.text[last:]+"\n", "\r\n")
	switch {
	case lineEnd < closing: // one item on each line: keep a trailing comment with its item
		indent := d.indent(strings.Count(d.text[:closing], "\n")+1) + "  "
		if len(n.Fields) > 0 {
			indent = d.indent(n.Fields[len(n.Fields)-1].Line)
		} else if len(n.Items) > 0 {
			indent = d.indent(n.Items[len(n.Items)-1].Line)
		}
		if strings.Count(d.text[last:lineEnd], "/*") > strings.Count(d.text[last:lineEnd], "*/") {
			lineEnd = last
		}
		text := newline + indent + strings.Join(items, ","+newline+indent)
		if comma {
			text += ","
		}
		if d.insert(lineEnd, text); !empty && !comma {
			d.insert(last, ",")
		}
	case empty || comma:
		d.insert(last, strings.Join(items, ", "))
	default:
		d.insert(last, ", "+strings.Join(items, ", "))
	}
}

// addToBlock adds to a block mapping or list of YAML, after the last line that is indented as part of it.
func (d *document) addToBlock(n *project.Node, newline string, items []string) {
	var line int
	var dash string
	if n.Kind == project.Array {
		line, dash = n.Items[len(n.Items)-1].Line, "- "
	} else {
		line = n.Fields[len(n.Fields)-1].Line
	}
	indent, at := d.indent(line), d.lineStart(line)
	for rest := at; rest < len(d.text); {
		text, _, _ := strings.Cut(d.text[rest:], "\n")
		if content := strings.TrimSpace(text); rest == at || content != "" && strings.HasPrefix(text, indent+" ") {
			at = rest + len(strings.TrimSuffix(text, "\r"))
		} else if content != "" && content[0] != '#' {
			break
		}
		rest += len(text) + 1
	}
	d.insert(at, newline+indent+dash+strings.Join(items, newline+indent+dash))
}

func (d *document) insert(at int, text string) { d.text = d.text[:at] + text + d.text[at:] }

func (d *document) lineStart(line int) int {
	at := len(d.text) - len(strings.TrimPrefix(d.text, "\ufeff"))
	for range line - 1 {
		at += strings.IndexByte(d.text[at:], '\n') + 1
	}
	return at
}

func (d *document) indent(line int) string {
	rest := d.text[d.lineStart(line):]
	return rest[:len(rest)-len(strings.TrimLeft(rest, " \t"))]
}

var (
	jsonToken = regexp.MustCompile(`^(?s:(\s+|//[^\n]*|/\*.*?\*/)|"(?:[^"\\]|\\.)*"|.)`)
	yamlToken = regexp.MustCompile(`^(?s:(\s+#[^\n]*|\s+)|"(?:[^"\\]|\\.)*"|'[^']*'|.)`)
)

// ends scans the brackets that open at start. It returns the end of the last token inside them,
// the place of the closing bracket, and whether that token is a comma.
func ends(text string, start int, yaml bool) (last, closing int, comma bool) {
	token := jsonToken
	if yaml {
		token = yamlToken
	}
	for depth, at := 0, start; at < len(text); {
		m := token.FindStringSubmatch(text[at:])
		if slices.Contains([]string{"{", "["}, m[0]) {
			depth++
		} else if slices.Contains([]string{"}", "]"}, m[0]) {
			depth--
		}
		if depth == 0 {
			return last, at, comma
		}
		if at += len(m[0]); m[1] == "" {
			last, comma = at, m[0] == ","
		}
	}
	return last, len(text), comma
}
