package rest

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/digest"
)

// namesItem reports whether an attribute holds only the name of a list's item.
func namesItem(a changeset.Attribute) bool { return strings.HasSuffix(a.Path, "].name") }

// removesValue reports whether an attribute removes a field, which someone else may have set.
func removesValue(a changeset.Attribute) bool { return a.After.IsAbsent() && !namesItem(a) }

func (c Change) conceals(a changeset.Attribute) bool {
	return !a.Before.IsNull() && !namesItem(a) && slices.ContainsFunc(c.Concealed, func(prefix string) bool {
		return strings.HasPrefix(strings.ToLower(a.Path), strings.ToLower(prefix))
	})
}

// private reports whether the exact digest would let its reader test guesses of a secret.
func (p Plan) private() bool {
	return p.Private || slices.ContainsFunc(p.Changes, func(c Change) bool {
		return slices.ContainsFunc(c.Attributes, c.conceals) || slices.ContainsFunc(c.Attributes, removesValue)
	})
}

// publicDigest covers the step's files and what its plan shows.
func (d driver) publicDigest(src Source, destination string, shown []changeset.Entry) (digest.Digest, error) {
	subject, err := json.Marshal(struct {
		Destination string            `json:"destination"`
		Files       map[string][]File `json:"files"`
		Entries     []changeset.Entry `json:"entries"`
	}{destination, src.Files, shown})
	if err != nil {
		return digest.Digest{}, err
	}
	return digest.Of(d.Name, digest.StringOf(string(subject)))
}
