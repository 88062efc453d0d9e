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

// stateWords identify a printed state, so they must not be masked.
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

func (s *SecretSet) MaskedValues() []string {
	values := slices.Concat(secrets.ForLogs(s.env), secrets.ForLogs(s.credentials), s.Values)
	for _, secret := range s.Values {
		values = append(values, secrets.Forms(secret)...)
	}
	return values
}

func (s *SecretSet) Mask(text string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.masker == nil || !slices.Equal(s.maskerKnew, s.Values) {
		s.maskerKnew = slices.Clone(s.Values)
		s.masker = exec.Masker(s.MaskedValues())
	}
	return s.masker(text)
}

// Log sends text that was held back until its secrets were known.
func (s *SecretSet) Log(sink engine.Sink, text string) {
	if sink == nil {
		return
	}
	for line := range strings.Lines(s.Mask(string(tfoutput.WithoutState([]byte(text))))) {
		sink(strings.TrimSuffix(line, "\n"))
	}
}

// LearnSecrets masks the sensitive values of a plan or state file, or by default of the
// stored state, and returns its JSON. It only improves the report of another failure, so its own is ignored.
func (r *Runner) LearnSecrets(ctx context.Context, file ...string) digest.Value {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	c := Call{Args: append([]string{"show", "-json"}, file...), Exact: true}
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
