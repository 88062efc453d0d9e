package credentials

import (
	"encoding/json"
	"net/http"

	"github.com/go-jose/go-jose/v4"
)

const (
	discoveryPath = "/.well-known/openid-configuration"
	keysPath      = "/.well-known/jwks.json"
)

type discovery struct {
	Issuer        string   `json:"issuer"`
	Keys          string   `json:"jwks_uri"`
	ResponseTypes []string `json:"response_types_supported"`
	SubjectTypes  []string `json:"subject_types_supported"`
	Algorithms    []string `json:"id_token_signing_alg_values_supported"`
	Claims        []string `json:"claims_supported"`
}

// Serve answers the two public requests of verifiers, and passes the others to next.
func (i *Issuer) Serve(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var body []byte
		var err error
		switch r.URL.Path {
		case discoveryPath:
			body, err = json.Marshal(discovery{
				Issuer: i.URL, Keys: i.URL + keysPath, ResponseTypes: []string{"id_token"}, SubjectTypes: []string{"public"}, Algorithms: []string{string(jose.RS256)},
				Claims: []string{"iss", "sub", "aud", "exp", "iat", "nbf", "jti", "repository", "environment", "phase", "entry", "roots", "commit", "digest", "approvers"},
			})
		case keysPath:
			body, err = i.publicKeys(r)
		default:
			next.ServeHTTP(w, r)
			return
		}
		if err != nil {
			i.Log.ErrorContext(r.Context(), "serving the OIDC keys", "error", err)
			http.Error(w, "the keys cannot be read", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "max-age=300")
		_, _ = w.Write(body) //nolint:gosec // JSON with nothing from the request
	})
}

func (i *Issuer) publicKeys(r *http.Request) ([]byte, error) {
	keys, err := i.readKeys(r.Context())
	if err != nil {
		return nil, err
	}
	public := jose.JSONWebKeySet{Keys: []jose.JSONWebKey{}}
	for _, key := range keys {
		public.Keys = append(public.Keys, key.Public())
	}
	return json.Marshal(public)
}
