package terraform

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/secrets"
)

// stateWords identify a printed state, so they must not be masked.
const stateWords = `"version" "lineage"`

// secretSet has the values that must not appear in one root's logs and errors.
type secretSet struct {
	env, credentials []string // KEY=VALUE pairs
	// values are the secrets that come from variables, plans and states.
	values []string

	// The masker is reused until values change, because thousands of secrets take long to prepare.
	mu         sync.Mutex
	masker     func(text string) string
	maskerKnew []string
}

func newSecretSet(cfg *sandboxConfig, t engine.Target) *secretSet {
	return &secretSet{env: cfg.Env, credentials: t.Credentials}
}

// add masks more values from now on.
func (s *secretSet) add(values []string) {
	for _, v := range values {
		if v = strings.TrimSpace(v); len(v) >= minTextSecret && !strings.Contains(stateWords, v) {
			s.values = append(s.values, v)
		}
	}
	slices.Sort(s.values)
	s.values = slices.Compact(s.values)
}

func (s *secretSet) maskedValues() []string {
	values := slices.Concat(textSecrets(s.env), textSecrets(s.credentials), s.values)
	for _, secret := range s.values {
		values = append(values, secrets.Forms(secret)...)
	}
	return values
}

func (s *secretSet) mask(text string) string {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.masker == nil || !slices.Equal(s.maskerKnew, s.values) {
		s.maskerKnew = slices.Clone(s.values)
		s.masker = exec.Masker(s.maskedValues())
	}
	return s.masker(text)
}

// log sends text that was held back until its secrets were known.
func (s *secretSet) log(sink engine.Sink, text string) {
	if sink == nil {
		return
	}
	for line := range strings.Lines(s.mask(string(withoutState([]byte(text))))) {
		sink(strings.TrimSuffix(line, "\n"))
	}
}

// learnSecrets masks the sensitive values of a plan or state file, or by default of the
// stored state, and returns its JSON. It only improves the report of another failure, so its own is ignored.
func (r *runner) learnSecrets(ctx context.Context, file ...string) digest.Value {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	c := call{args: append([]string{"show", "-json"}, file...), exact: true}
	if len(file) > 0 && within(r.target.RunDir, file[0]) {
		c.reads = file
	}
	doc, err := r.document(ctx, c)
	if err != nil {
		return digest.Value{}
	}
	r.secrets.add(secrets.Texts(secrets.InPlan(doc)))
	return doc
}

// learnPlanFailure masks what the errors of a failed plan may quote. Terraform saves a partial plan after some errors.
func (p *planner) learnPlanFailure(ctx context.Context, file string) {
	if _, err := p.tf.private.Lstat(savedPlan); err == nil {
		p.tf.secrets.add(secrets.Texts(p.remotes.remoteSecrets(ctx, p.tf.learnSecrets(ctx, file))))
	} else if !p.tf.live() {
		state, _ := p.backend.pull(ctx) // the plan's own error is the one to report
		p.tf.secrets.add(secrets.Texts(secrets.InState(state)))
	}
}

// learnAppliedSecrets masks the values that a failed apply generated, such as passwords, and returns the state that it left.
func (r *runner) learnAppliedSecrets(ctx context.Context) digest.Value {
	if _, err := r.tree.Lstat(filepath.Join(r.rel, erroredFile)); err == nil {
		return r.learnSecrets(ctx, erroredFile)
	}
	return r.learnSecrets(ctx)
}

func scalarsIn(v digest.Value) []string {
	if text, ok := v.Text(); ok {
		return []string{text}
	}
	if text, ok := v.NumberText(); ok {
		return []string{text}
	}
	var all []string
	for _, item := range itemsOf(v) {
		all = append(all, scalarsIn(item)...)
	}
	return all
}

func itemsOf(v digest.Value) []digest.Value {
	items := make([]digest.Value, v.Len())
	for i := range items {
		items[i] = v.At(i)
	}
	return items
}
