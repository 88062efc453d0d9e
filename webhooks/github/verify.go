package github

import (
	"net/http"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks/internal/decode"
)

// verify checks X-Hub-Signature-256 against each secret. It never accepts the SHA-1 X-Hub-Signature that is sent beside
// it.
func verify(secrets [][]byte, h http.Header, body []byte) error {
	if err := decode.CheckRoute(h, engine.GitHub); err != nil {
		return err
	}
	given, err := decode.HexSignature(h, "X-Hub-Signature-256", "sha256=")
	if err != nil {
		return err
	}
	return decode.Match(secrets, given, body)
}
