package hosting

import (
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/shortcode"
)

// Codes returns the maker of a repository's short codes. A job makes none, because the code of a pull request runs
// there and could read the key.
func (h *Host) Codes(repo engine.Repo) shortcode.Maker {
	if h.Job != nil || h.CompareKey == nil {
		return shortcode.Maker{}
	}
	return shortcode.New(h.CompareKey(repo))
}
