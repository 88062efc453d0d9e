package arm

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/app/internal/kinds/rest"
	"github.com/chant-bot/chant/engine/digest"
)

// end returns the first or last element of an array, or character of a string.
func end(v value, i int) value {
	if v.Kind() == digest.String {
		return slice(v, i, i+1)
	}
	if v.Len() == 0 {
		return digest.NullValue()
	}
	return v.At(i)
}

// position runs indexOf or lastIndexOf. Both ignore case in a string, but not in an array.
func position(a args, last bool) value {
	if a[0].Kind() == digest.String {
		text, find := strings.ToUpper(a.text(0)), strings.Index
		if last {
			find = strings.LastIndex
		}
		i := find(text, strings.ToUpper(a.text(1)))
		if i > 0 {
			i = length(str(text[:i]))
		}
		return integer(i)
	}
	found := -1
	for i, item := range rest.Items(a[0]) {
		if item.Equal(a[1]) && (last || found < 0) {
			found = i
		}
	}
	return integer(found)
}

func join(a args) value {
	items := args(rest.Items(a[0]))
	if strings.Trim(items.types(), "sib") != "" || len(items)*len(a.text(1)) > maxBytes {
		return value{}
	}
	return str(strings.Join(items.texts(), a.text(1)))
}

func padLeft(a args) value {
	a = append(a, str(" "))
	if length(a[2]) != 1 || a.number(1) < 0 || a.number(1) > maxItems {
		return value{}
	}
	return str(strings.Repeat(a.text(2), max(0, a.number(1)-length(str(a.text(0))))) + a.text(0))
}

func split(a args) value {
	delimiters := args(rest.Items(array(a[1:])))
	if len(delimiters) == 0 || strings.Trim(delimiters.types(), "s") != "" || slices.Contains(delimiters.texts(), "") {
		return value{}
	}
	var quoted []string
	for _, delimiter := range delimiters.texts() {
		quoted = append(quoted, regexp.QuoteMeta(delimiter))
	}
	pattern, err := regexp.Compile(strings.Join(quoted, "|"))
	if err != nil {
		return value{}
	}
	var items []value
	for _, part := range pattern.Split(a.text(0), maxItems) {
		items = append(items, str(part))
	}
	return when(len(items) < maxItems, digest.ArrayOf(items...))
}

func fromBase64(a args) value {
	data, err := base64.StdEncoding.DecodeString(a.text(0))
	return when(err == nil, str(strings.ToValidUTF8(string(data), "\ufffd")))
}

func fromJSON(v value) value {
	parsed, _ := digest.Decode([]byte(rest.Text(v))) // absent if invalid
	return parsed
}

// These match the plain base and relative URIs. For others, Azure's documentation and .NET's resolution disagree.
var (
	baseURI     = regexp.MustCompile(`^([a-z]+://[a-z0-9.-]+)(?:(/(?:[\w~-][\w.~-]*/)*)[\w.~-]*)?$`)
	relativeURI = regexp.MustCompile(`^(?:[\w~-][\w.~-]*/?)*(?:\?[\w.~%&=:+/-]*)?$`)
)

func uri(a args) value {
	base := baseURI.FindStringSubmatch(a.text(0))
	if base == nil || !relativeURI.MatchString(a.text(1)) || strings.HasPrefix(a.text(1)+"?", "?") {
		return value{}
	}
	return str(base[1] + "/" + strings.TrimPrefix(base[2], "/") + a.text(1))
}

var digitsStyle = regexp.MustCompile(`^(?:[Dd](\d{1,2})|(0{1,99}))$`)

// styled prints a value for format. Of .NET's styles, it knows those that pad an integer, such as D2 and 00.
func styled(v value, style string) (text string, known bool) {
	a := args{v}
	match := digitsStyle.FindStringSubmatch(style)
	if match == nil || a.types() != "i" {
		return a.text(0), style == "" || a.types() == "s"
	}
	digits, _ := strconv.Atoi(match[1])
	return fmt.Sprintf("%.*d", max(1, digits, len(match[2])), a.number(0)), true
}
