package arm

import (
	"cmp"
	"encoding/base64"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/google/uuid"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

type (
	value = digest.Value
	args  []value
)

func (a args) text(i int) string {
	if b, ok := a[i].Bool(); ok { // as .NET prints it
		return map[bool]string{true: "True", false: "False"}[b]
	}
	if a[i].IsNull() {
		return ""
	}
	return rest.Scalar(a[i])
}

func (a args) texts() []string {
	texts := make([]string, len(a))
	for i := range a {
		texts[i] = a.text(i)
	}
	return texts
}

func (a args) number(i int) int {
	n, _ := strconv.Atoi(a[i].String()) // the signature was checked
	return n
}

// types has one letter for each argument: null, boolean, integer, string, array, object, or x.
func (a args) types() string {
	letters := make([]byte, len(a))
	for i, v := range a {
		letters[i] = map[digest.Kind]byte{digest.Null: 'n', digest.Bool: 'b', digest.Number: 'i', digest.String: 's', digest.Array: 'a', digest.Object: 'o'}[v.Kind()]
		if letters[i] == 'i' && strconv.Itoa(a.number(i)) != v.String() {
			letters[i] = 'x'
		}
	}
	return string(letters)
}

func str(s string) value  { return digest.StringOf(s) }
func integer(n int) value { return digest.IntOf(int64(n)) }
func isTrue(v value) bool { b, _ := v.Bool(); return b }

// when returns v, or the absent value that means invalid arguments.
func when(valid bool, v value) value {
	if !valid {
		return value{}
	}
	return v
}

// function is a pure template function. types is a pattern for args.types.
type function struct {
	types string
	call  func(a args) value
}

func test(types string, f func(a args) bool) function {
	return function{types, func(a args) value { return digest.BoolOf(f(a)) }}
}

func onText(f func(string) string) function {
	return function{"s", func(a args) value { return str(f(a.text(0))) }}
}

var functions = map[string]function{
	"true":            test("", func(args) bool { return true }),
	"false":           test("", func(args) bool { return false }),
	"not":             test("b", func(a args) bool { return !isTrue(a[0]) }),
	"and":             test("bb+", func(a args) bool { return !slices.Contains(a.texts(), "False") }),
	"or":              test("bb+", func(a args) bool { return slices.ContainsFunc(a, isTrue) }),
	"equals":          test("..", func(a args) bool { return a[0].Equal(a[1]) }),
	"less":            test("ii", func(a args) bool { return a.number(0) < a.number(1) }),
	"lessorequals":    test("ii", func(a args) bool { return a.number(0) <= a.number(1) }),
	"greater":         test("ii", func(a args) bool { return a.number(0) > a.number(1) }),
	"greaterorequals": test("ii", func(a args) bool { return a.number(0) >= a.number(1) }),
	"empty":           test("[nsao]", func(a args) bool { return length(a[0]) == 0 }),
	"startswith":      test("ss", func(a args) bool { return strings.HasPrefix(strings.ToLower(a.text(0)), strings.ToLower(a.text(1))) }),
	"endswith":        test("ss", func(a args) bool { return strings.HasSuffix(strings.ToLower(a.text(0)), strings.ToLower(a.text(1))) }),
	"contains":        test("s[si]|os|a.", contains),
	"tolower":         onText(strings.ToLower),
	"toupper":         onText(strings.ToUpper),
	"trim":            onText(strings.TrimSpace),
	"base64":          onText(func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) }),
	"null":            {"", func(args) value { return digest.NullValue() }},
	"length":          {"[nsao]", func(a args) value { return integer(length(a[0])) }},
	"add":             {"ii", func(a args) value { return integer(a.number(0) + a.number(1)) }},
	"sub":             {"ii", func(a args) value { return integer(a.number(0) - a.number(1)) }},
	"mul":             {"ii", func(a args) value { return integer(a.number(0) * a.number(1)) }},
	"div":             {"ii", func(a args) value { return when(a.number(1) != 0, integer(a.number(0)/cmp.Or(a.number(1), 1))) }},
	"mod":             {"ii", func(a args) value { return when(a.number(1) != 0, integer(a.number(0)%cmp.Or(a.number(1), 1))) }},
	"int":             {"[si]", func(a args) value { n, err := strconv.Atoi(a.text(0)); return when(err == nil, integer(n)) }},
	"float":           {"[six]", func(a args) value { v := fromJSON(str(a.text(0))); return when(v.Kind() == digest.Number, v) }},
	"bool":            {"[sib]", func(a args) value { b, err := strconv.ParseBool(a.text(0)); return when(err == nil, digest.BoolOf(b)) }},
	"string":          {".", func(a args) value { return str(a.text(0)) }},
	"json":            {"s", func(a args) value { return fromJSON(a[0]) }},
	"array":           {".", array},
	"createarray":     {".*", func(a args) value { return digest.ArrayOf(a...) }},
	"createobject":    {"(s.)*", createObject},
	"concat":          {"[sib]+|a+", concat},
	"union":           {"oo+|aa+", union},
	"format":          {"s[sibn]*", format},
	"range":           {"ii", numbers},
	"split":           {"s[sa]", split},
	"replace":         {"sss", replace},
	"take":            {"[sa]i", func(a args) value { return slice(a[0], 0, a.number(1)) }},
	"skip":            {"[sa]i", func(a args) value { return slice(a[0], a.number(1), length(a[0])) }},
	"first":           {"[sa]", func(a args) value { return end(a[0], 0) }},
	"last":            {"[sa]", func(a args) value { return end(a[0], length(a[0])-1) }},
	"indexof":         {"ss|a.", func(a args) value { return position(a, false) }},
	"lastindexof":     {"ss|a.", func(a args) value { return position(a, true) }},
	"join":            {"as", join},
	"padleft":         {"[si]is?", padLeft},
	"uri":             {"ss", uri},
	"base64tostring":  {"s", fromBase64},
	"base64tojson":    {"s", func(a args) value { return fromJSON(fromBase64(a)) }},
	"min":             extreme(slices.Min[[]int]),
	"max":             extreme(slices.Max[[]int]),
	"tryget":          {"[nao][si]+", tryGet},
	"indexfromend":    {"ai", func(a args) value { return index(a[0], fromEnd(a)) }},
	"tryindexfromend": {"[na]i[si]*", func(a args) value { return tryGet(append(args{a[0], fromEnd(a)}, a[2:]...)) }},
	"items":           {"o", objectItems},
	"objectkeys":      {"o", objectKeys},
	"flatten":         {"a", flatten},
	"distinct":        {"a", union},
	"shallowmerge":    {"a", shallowMerge},
	"intersection":    {"oo+|aa+", intersection},
	"cidrsubnet":      {"sii", cidrSubnet},
	"cidrhost":        {"si", cidrHost},
	"parsecidr":       {"s", parseCIDR},
	"uricomponent":    onText(func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }),
	"substring":       {"sii?", substring},
	"coalesce":        {".+", func(a args) value { return append(slices.DeleteFunc(a, value.IsNull), digest.NullValue())[0] }},
	"uniquestring":    {"s+", func(a args) value { return str(uniqueString(strings.Join(a.texts(), "-"))) }},
	"guid": {"s+", func(a args) value {
		return str(uuid.NewSHA1(uuid.MustParse("11fb06fb-712d-4ddd-98c7-e71bbd588830"), []byte(strings.Join(a.texts(), "-"))).String())
	}},
}

// signature returns the argument types of any supported function.
func signature(name string) (types string, known bool) {
	if f, pure := functions[name]; pure {
		return f.types, true
	}
	switch {
	case takesLambda(name):
		return higherOrders[name].types, true
	case strings.Contains(name, "."):
		return ".*", true
	case strings.HasPrefix(name, "list"):
		return "sso?", true
	}
	types, known = map[string]string{
		"if": "b", "parameters": "s", "variables": "s", "copyindex": "s?i?", "resourcegroup": "", "subscription": "", "environment": "",
		"resourceid": "ss+", "subscriptionresourceid": "ss+", "reference": "s{1,3}", "references": "ss?",
		"deployment": "", "lambda": ".*", "lambdavariables": "s", "fail": "s",
		"tenant": "", "tenantresourceid": "ss+", "extensionresourceid": "sss+",
	}[name]
	return types, known
}

// index returns an element, or a property whatever its case.
func index(v, key value) value {
	if i, err := strconv.Atoi(key.String()); err == nil && v.Kind() == digest.Array && i >= 0 && i < v.Len() {
		return v.At(i)
	}
	if i := slices.IndexFunc(v.Keys(), func(k string) bool { return strings.EqualFold(k, rest.Text(key)) }); i >= 0 {
		return v.At(i)
	}
	return value{}
}

func length(v value) int { return v.Len() + len(utf16.Encode([]rune(rest.Text(v)))) }

func slice(v value, from, to int) value {
	to = max(0, min(to, length(v)))
	if from = max(0, min(from, to)); v.Kind() == digest.Array {
		return digest.ArrayOf(rest.Items(v)[from:to]...)
	}
	return str(string(utf16.Decode(utf16.Encode([]rune(rest.Text(v)))[from:to])))
}

func substring(a args) value {
	from, to := a.number(1), length(a[0])
	if len(a) > 2 {
		to = from + a.number(2)
	}
	return when(0 <= from && from <= to && to <= length(a[0]), slice(a[0], from, to))
}

func contains(a args) bool {
	switch a[0].Kind() {
	case digest.Array:
		return slices.ContainsFunc(rest.Items(a[0]), a[1].Equal)
	case digest.Object:
		return !index(a[0], a[1]).IsAbsent()
	}
	return strings.Contains(a.text(0), a.text(1))
}

func array(a args) value {
	if a[0].Kind() == digest.Array {
		return a[0]
	}
	return digest.ArrayOf(a...)
}

func createObject(a args) value {
	fields := map[string]value{}
	for i := 1; i < len(a); i += 2 {
		fields[a.text(i-1)] = a[i]
	}
	return digest.ObjectOf(fields)
}

func concat(a args) value {
	if a[0].Kind() != digest.Array {
		return str(strings.Join(a.texts(), ""))
	}
	var items []value
	for _, v := range a {
		items = append(items, rest.Items(v)...)
	}
	return digest.ArrayOf(items...)
}

func union(a args) value {
	if a[0].Kind() == digest.Array {
		seen := map[string]bool{}
		return digest.ArrayOf(slices.DeleteFunc(rest.Items(concat(a)), func(v value) bool {
			defer func() { seen[v.String()] = true }()
			return seen[v.String()]
		})...)
	}
	fields := map[string]value{}
	for _, object := range a {
		for key, v := range rest.Fields(object) {
			if v.Kind() == digest.Object && fields[key].Kind() == digest.Object {
				v = union(args{fields[key], v})
			}
			fields[key] = v
		}
	}
	return digest.ObjectOf(fields)
}

var placeholder = regexp.MustCompile(`\{\{|\}\}|\{[^}]*\}`)

func format(a args) value {
	valid, size := true, 0
	text := placeholder.ReplaceAllStringFunc(a.text(0), func(match string) string {
		if match == "{{" || match == "}}" {
			return match[1:]
		}
		position, style, _ := strings.Cut(match[1:len(match)-1], ":")
		i, err := strconv.Atoi(position)
		if valid = valid && err == nil && i >= 0 && i < len(a)-1 && size < maxBytes; !valid {
			return ""
		}
		text, known := styled(a[i+1], style)
		valid = known
		size += len(text)
		return text
	})
	return when(valid, str(text))
}

func replace(a args) value {
	if a.text(1) == "" || strings.Count(a.text(0), a.text(1))*len(a.text(2)) > maxBytes {
		return value{}
	}
	return str(strings.ReplaceAll(a.text(0), a.text(1), a.text(2)))
}

func numbers(a args) value {
	var items []value
	for i := range min(a.number(1), maxItems) {
		items = append(items, integer(a.number(0)+i))
	}
	return when(len(items) == a.number(1), digest.ArrayOf(items...))
}

// extreme runs min or max, which take integers or one array of them.
func extreme(pick func([]int) int) function {
	return function{"i+|a", func(a args) value {
		if a[0].Kind() == digest.Array {
			a = rest.Items(a[0])
		}
		if len(a) == 0 || strings.Trim(a.types(), "i") != "" {
			return value{}
		}
		all := make([]int, len(a))
		for i := range a {
			all[i] = a.number(i)
		}
		return integer(pick(all))
	}}
}

// tryGet is what Bicep compiles its safe access operator to.
func tryGet(a args) value {
	v := index(a[0], a[1])
	if v.IsNull() {
		return digest.NullValue()
	}
	for _, key := range a[2:] { // only the first key may be missing
		v = index(v, key)
	}
	return v
}
