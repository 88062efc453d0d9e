package rest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Message returns the error in a body, with its details. Some Azure services put it at the top
// level, and capitalize its keys.
func Message(body digest.Value) string {
	if e := Field(body, "error"); !e.IsNull() {
		body = e
	}
	return strings.Join(causes(nil, body), "; ")
}

func causes(found []string, e digest.Value) []string {
	code := Text(Field(e, "field"))
	if v := Field(e, "code"); !v.IsNull() {
		code = cmp.Or(Text(e.Get("status")), Scalar(v))
	}
	cause := strings.Trim(code+": "+cmp.Or(Text(e), Text(Field(e, "message")), Text(Field(e, "description"))), ": ")
	if !strings.Contains(strings.Join(found, "; "), cause) {
		found = append(found, cause)
	}
	for _, inner := range slices.Concat(Items(Field(e, "details")), Items(Field(e, "fieldViolations")), []digest.Value{Field(e, "innerError")}) {
		if !inner.IsNull() {
			found = causes(found, inner)
		}
	}
	return found
}
