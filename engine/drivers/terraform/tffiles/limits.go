package tffiles

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/apparentlymart/go-textseg/v15/textseg"
	"github.com/hashicorp/hcl/v2"
	"github.com/hashicorp/hcl/v2/hclsyntax"
)

// The parser recurses without a limit, and Go cannot recover from a stack overflow. After a syntax
// error it may also skip closing brackets, and so nest deeper than the text does. maxBranches
// bounds its stack even then: a level takes up to 12 kB, and a stack may have 512 MB.
const (
	maxBytes    = 16 << 20
	maxTokens   = 1_000_000
	maxDepth    = 1000
	maxBranches = 25_000 // opening brackets and operators of a top-level item
)

// overLimit marks a diagnostic as being about a limit, and not a syntax error.
type overLimit struct{}

func exceeded(name string, line int, format string, args ...any) hcl.Diagnostics {
	at := hcl.Pos{Line: line, Column: 1}
	return hcl.Diagnostics{{
		Severity: hcl.DiagError, Summary: fmt.Sprintf(format, args...), Detail: "Simplify or split the file.",
		Subject: &hcl.Range{Filename: name, Start: at, End: at}, Extra: overLimit{},
	}}
}

// OverLimit returns a message with the file and the limit if diags has such an error, and otherwise "".
func OverLimit(diags hcl.Diagnostics) string {
	for _, d := range diags {
		if _, is := d.Extra.(overLimit); is {
			return fmt.Sprintf("%s:%d: %s; simplify or split the file", d.Subject.Filename, d.Subject.Start.Line, d.Summary)
		}
	}
	return ""
}

// Read reads a file for Parse. It stops when the text is too large to parse.
func Read(tree fs.FS, name string) ([]byte, error) {
	if info, err := fs.Stat(tree, name); err != nil || info.Size() <= maxBytes {
		return fs.ReadFile(tree, name)
	}
	f, err := tree.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }()
	return io.ReadAll(io.LimitReader(f, 2*maxBytes))
}

func tooLarge(name string) hcl.Diagnostics {
	return exceeded(name, 1, "the file exceeds the limit of %d MiB", maxBytes>>20)
}

func tooLong(name string) hcl.Diagnostics {
	return exceeded(name, 1, "the file exceeds the limit of %d words and symbols", maxTokens)
}

func tooDeep(name string, line int) hcl.Diagnostics {
	return exceeded(name, line, "brackets and operators nest deeper than the limit of %d levels", maxDepth)
}

type lexer func(text []byte, name string, start hcl.Pos) (hclsyntax.Tokens, hcl.Diagnostics)

// checkNative returns an error if a text in native syntax exceeds a limit. It estimates from the bytes first, because
// lexing needs memory and few files come near a limit. lines says that the text is a file, whose items end with their
// lines.
func checkNative(name string, text []byte, lex lexer, lines bool) hcl.Diagnostics {
	if len(text) > maxBytes {
		return tooLarge(name)
	}
	switch tokens, branches := estimate(text); {
	case tokens > maxTokens:
		return tooLong(name)
	case branches <= maxDepth:
		return nil
	}
	tokens, _ := lex(text, name, hcl.InitialPos)
	n := nesting{open: []level{{lines: lines}}}
	var cuts []hcl.Pos // divide the text into runs of items with at most maxBranches
	item, beforeItem, beforeRun := hcl.InitialPos, 0, 0
	for i, t := range tokens {
		switch n.add(tokens, i); {
		case n.depth > maxDepth:
			return tooDeep(name, t.Range.Start.Line)
		case n.branches-beforeItem > maxBranches:
			return exceeded(name, item.Line, "the block or argument exceeds the limit of %d brackets and operators", maxBranches)
		case n.branches-beforeRun > maxBranches:
			cuts, beforeRun = append(cuts, item), beforeItem
		case lines && len(n.open) == 1 && endsLine(t):
			item, beforeItem = t.Range.End, n.branches
		}
	}
	return checkRuns(name, text, cuts)
}

// checkRuns parses a long file in parts, divided at cuts, and returns the first syntax error. Without an error, the
// parser nests no deeper than the text does.
func checkRuns(name string, text []byte, cuts []hcl.Pos) hcl.Diagnostics {
	if len(cuts) == 0 {
		return nil
	}
	start := hcl.InitialPos
	for _, end := range append(cuts, hcl.Pos{Byte: len(text)}) {
		if _, diags := hclsyntax.ParseConfig(text[start.Byte:end.Byte], name, start); diags.HasErrors() {
			return diags
		}
		start = end
	}
	return nil
}

// estimate returns about the most tokens that a text can have, and the most brackets and operators.
func estimate(text []byte) (tokens, branches int) {
	inWord := false
	for _, b := range text {
		word := b|0x20 >= 'a' && b|0x20 <= 'z' || b >= '0' && b <= '9' || b == '_'
		if b != ' ' && b != '\t' && (!word || !inWord) {
			tokens++
		}
		switch inWord = word; b {
		case '(', '[', '{', '?', '!', '-', '+', '*', '/', '%', '<', '>', '=', '&', '|':
			branches++
		}
	}
	return tokens, branches
}

// nesting follows the depth of a text. Each operator of an expression adds a level to its tree.
type nesting struct {
	open            []level
	depth, branches int
}

// level is the inside of a bracket, or the whole text.
type level struct {
	closer    hclsyntax.TokenType
	lines     bool // a line end separates items
	operators int  // in the current item
}

var closers = map[hclsyntax.TokenType]hclsyntax.TokenType{
	hclsyntax.TokenOParen: hclsyntax.TokenCParen, hclsyntax.TokenOBrack: hclsyntax.TokenCBrack, hclsyntax.TokenOBrace: hclsyntax.TokenCBrace,
	hclsyntax.TokenTemplateInterp: hclsyntax.TokenTemplateSeqEnd, hclsyntax.TokenTemplateControl: hclsyntax.TokenTemplateSeqEnd,
}

var operators = []hclsyntax.TokenType{
	hclsyntax.TokenQuestion, hclsyntax.TokenBang, hclsyntax.TokenMinus, hclsyntax.TokenPlus, hclsyntax.TokenStar, hclsyntax.TokenSlash,
	hclsyntax.TokenPercent, hclsyntax.TokenAnd, hclsyntax.TokenOr, hclsyntax.TokenEqualOp, hclsyntax.TokenNotEqual,
	hclsyntax.TokenLessThan, hclsyntax.TokenLessThanEq, hclsyntax.TokenGreaterThan, hclsyntax.TokenGreaterThanEq,
}

func (n *nesting) add(tokens hclsyntax.Tokens, i int) {
	t, top := tokens[i], &n.open[len(n.open)-1]
	chain := func(by int) { top.operators, n.depth = top.operators+by, n.depth+by }
	switch closer, opens := closers[t.Type]; {
	case opens:
		next := nextWord(tokens[i+1:])
		switch control := t.Type == hclsyntax.TokenTemplateControl; {
		case t.Type == hclsyntax.TokenOBrack, control && (next == "if" || next == "for"): // an index or a directive continues after its bracket
			chain(1)
		case control && (next == "endif" || next == "endfor") && top.operators > 0:
			chain(-1)
		}
		if n.branches++; t.Type != hclsyntax.TokenOBrack {
			n.depth++
		}
		n.open = append(n.open, level{closer: closer, lines: t.Type == hclsyntax.TokenOBrace && next != "for"})
	case t.Type == top.closer:
		if chain(-top.operators); t.Type != hclsyntax.TokenCBrack {
			n.depth--
		}
		n.open = n.open[:len(n.open)-1]
	case slices.Contains(operators, t.Type):
		n.branches++
		chain(1)
	case t.Type == hclsyntax.TokenComma, top.lines && endsLine(t):
		chain(-top.operators)
	}
}

func endsLine(t hclsyntax.Token) bool {
	return t.Type == hclsyntax.TokenNewline || t.Type == hclsyntax.TokenComment && bytes.HasSuffix(t.Bytes, []byte("\n"))
}

func nextWord(tokens hclsyntax.Tokens) string {
	for _, t := range tokens {
		if t.Type != hclsyntax.TokenNewline && t.Type != hclsyntax.TokenComment {
			return string(t.Bytes[:min(len(t.Bytes), 8)])
		}
	}
	return ""
}

// checkJSON also checks each string, which the library parses as a template when it is used.
func checkJSON(name string, text []byte) hcl.Diagnostics {
	if len(text) > maxBytes {
		return tooLarge(name)
	}
	var tokens, branches, depth int
	line, whole, validStrings := 1, text, true
	for len(text) > 0 {
		size := 1
		switch text[0] {
		case '\n':
			line++
		case '[', '{':
			depth, branches = depth+1, branches+1
		case ']', '}':
			depth = max(0, depth-1)
		case '"':
			size = stringSize(text)
			validStrings = validStrings && json.Valid(text[:size])
			if diags := checkString(name, text[:size]); diags != nil {
				diags[0].Subject.Start.Line, diags[0].Subject.End.Line = line, line
				return diags
			}
		}
		if text[0] > ' ' {
			tokens++
		}
		switch text = text[size:]; {
		case depth > maxDepth:
			return tooDeep(name, line)
		case tokens > 2*maxTokens: // each digit and separator counts
			return exceeded(name, 1, "the file exceeds the limit of %d strings and symbols", 2*maxTokens)
		}
	}
	if branches > maxBranches && (!validStrings || !json.Valid(whole)) {
		return exceeded(name, 1, "the file is not valid JSON, and exceeds the limit of %d lists and objects for finding the error", maxBranches)
	}
	return nil
}

// stringSize finds a string's end as the library does, where a quote can be part of a grapheme cluster.
func stringSize(text []byte) int {
	i := 1
	for escaped := false; i < len(text) && text[i] >= ' '; {
		b, size := text[i], 1
		if b >= 0x80 {
			size, _, _ = textseg.ScanGraphemeClusters(text[i:], true)
		}
		if i += max(size, 1); b == '"' && !escaped {
			break
		}
		escaped = b == '\\' && !escaped
	}
	return i
}

func checkString(name string, quoted []byte) hcl.Diagnostics {
	var text string
	if len(quoted) <= maxDepth || json.Unmarshal(quoted, &text) != nil {
		return nil //nolint:nilerr // the parser reports an invalid string
	}
	return checkNative(name, []byte(text), hclsyntax.LexTemplate, false)
}
