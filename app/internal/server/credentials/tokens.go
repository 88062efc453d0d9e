package credentials

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"net/url"
	"strings"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/chant-bot/chant/app/config"
	"github.com/chant-bot/chant/app/internal/host/stage"
	"github.com/chant-bot/chant/engine"
)

const (
	lifetime   = 15 * time.Minute
	maxSubject = 255 // AWS refuses a longer subject claim
)

type claims struct {
	jwt.Claims

	Repository  string               `json:"repository"`
	Environment string               `json:"environment"`
	Phase       stage.CredentialKind `json:"phase"`
	Entry       string               `json:"entry"`
	Roots       []string             `json:"roots"`
	Commit      string               `json:"commit"`
	Digest      string               `json:"digest,omitempty"`
	Approvers   []string             `json:"approvers,omitempty"`
}

func repositoryOf(repo engine.Repo) string {
	return strings.ToLower(repo.Instance.Host + "/" + repo.FullName())
}

// subjectPrefix is the part of a subject that the operator's settings determine.
func subjectPrefix(a stage.Access) string {
	return "repo:" + repositoryOf(a.Repo) + ":env:" + a.Env + ":phase:" + string(a.Kind) + ":entry:" + cmp.Or(a.Entry, config.DefaultEntry)
}

// subject returns the subject claim of a step's token. The names of the roots come last and are escaped, because a pull
// request can choose them.
func subject(a stage.Access) string {
	var roots []string
	for _, name := range a.Roots {
		roots = append(roots, strings.NewReplacer("%2F", "/", "+", "%20").Replace(url.QueryEscape(name)))
	}
	prefix, names := subjectPrefix(a)+":root:", strings.Join(roots, "+")
	if room := maxSubject - len(prefix); len(names) > room {
		names = names[:max(0, room-1)] + "+"
	}
	return prefix + names
}

func (i *Issuer) sign(ctx context.Context, a stage.Access, audience string) (string, error) {
	keys, err := i.readKeys(ctx)
	if len(keys) <= signingKey {
		return "", cmp.Or(err, errors.New("there is no OIDC signing key; run `chant oidc rotate`"))
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.RS256, Key: keys[signingKey]}, new(jose.SignerOptions).WithType("JWT"))
	if err != nil {
		return "", err
	}
	now, name, valid := time.Now(), subject(a), lifetime
	if audience == azureAudience { // Azure compares whole subjects, and its provider reads the token once
		name, valid = subjectPrefix(a), time.Hour
	}
	return jwt.Signed(signer).Claims(claims{
		Claims: jwt.Claims{
			Issuer: i.URL, Subject: name, Audience: jwt.Audience{audience}, ID: rand.Text(),
			IssuedAt: jwt.NewNumericDate(now), NotBefore: jwt.NewNumericDate(now.Add(-time.Minute)), Expiry: jwt.NewNumericDate(now.Add(valid)),
		},
		Repository: repositoryOf(a.Repo), Environment: a.Env, Phase: a.Kind, Entry: cmp.Or(a.Entry, config.DefaultEntry),
		Roots: a.Roots, Commit: a.Commit, Digest: a.Digest, Approvers: a.Approvers,
	}).Serialize()
}
