package sandbox

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/layout"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/safefile"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// stateWords are what tfoutput recognises a printed state by, so they must not be masked.
const stateWords = `"version" "lineage"`

// SecretSet has the values that must not appear in one root's logs and errors.
type SecretSet struct {
	env, credentials []string // KEY=VALUE pairs
	// Values are the secrets that come from variables, plans and states.
	Values []string

	// The masker is reused until values change, because thousands of secrets take long to prepare.
	mu         sync.Mutex
	masker     func(text string) string
	maskerKnew []string
}

// NewSecretSet returns a set with the secrets in the operator's variables and the target's credentials.
func NewSecretSet(cfg *Config, t engine.Target) *SecretSet {
	return &SecretSet{env: cfg.Env, credentials: t.Credentials}
}

// Add masks more values from now on.
func (s *SecretSet) Add(values []string) {
	for _, v := range values {
		if v = strings.TrimSpace(v); len(v) >= secrets.MinMasked && !strings.Contains(stateWords, v) {
			s.Values = append(s.Values, v)
		}
	}
	slices.Sort(s.Values)
	s.Values = slices.Compact(s.Values)
}

// MaskedValues returns every text to mask, including the encoded forms of each secret.
func (s *SecretSet) MaskedValues() []string {
	values := slices.Concat(secrets.ForLogs(s.env), secrets.ForLogs(s.credentials), s.Values)
	for _, secret := range s.Values {
		values = append(values, secrets.Forms(secret)...)
	}
	return values
}

// Mask replaces the secrets in a text.
func (s *SecretSet) Mask(text string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.masker == nil || !slices.Equal(s.maskerKnew, s.Values) {
		s.maskerKnew = slices.Clone(s.Values)
		s.masker = exec.Masker(s.MaskedValues())
	}
	return s.masker(text)
}

// Log masks a text and sends it to a sink, which may be nil.
func (s *SecretSet) Log(sink engine.Sink, text string) {
	if sink == nil {
		return
	}
	for line := range strings.Lines(s.Mask(string(tfoutput.WithoutState([]byte(text))))) {
		sink(strings.TrimSuffix(line, "\n"))
	}
}

// LearnSecrets adds the sensitive values of a plan or state file to the secrets, and returns the file's JSON.
// Without a file, it reads the backend's state. It ignores its own failure, because it only helps to report
// another.
func (r *Runner) LearnSecrets(ctx context.Context, file ...string) digest.Value {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	c := Call{Args: append([]string{"show", "-json"}, file...), Unmasked: true}
	if len(file) > 0 && safefile.Within(r.Target.RunDir, file[0]) {
		c.Reads = file
	}
	doc, err := r.Document(ctx, c)
	if err != nil {
		return digest.Value{}
	}
	r.Secrets.Add(secrets.Texts(secrets.InPlan(doc)))
	return doc
}

// LearnAppliedSecrets masks the values that a failed apply generated, such as passwords, and returns the state that it left.
func (r *Runner) LearnAppliedSecrets(ctx context.Context) digest.Value {
	if _, err := r.Tree.Lstat(filepath.Join(r.Rel, layout.ErroredFile)); err == nil {
		return r.LearnSecrets(ctx, layout.ErroredFile)
	}
	return r.LearnSecrets(ctx)
}
