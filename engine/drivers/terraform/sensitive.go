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

// addSecrets masks more values from now on.
func (w *workdir) addSecrets(values []string) {
	for _, v := range values {
		if v = strings.TrimSpace(v); len(v) >= minTextSecret && !strings.Contains(stateWords, v) {
			w.secrets = append(w.secrets, v)
		}
	}
	slices.Sort(w.secrets)
	w.secrets = slices.Compact(w.secrets)
}

func (w *workdir) maskedValues() []string {
	values := slices.Concat(textSecrets(w.d.cfg.Env), textSecrets(w.t.Credentials), w.secrets)
	for _, secret := range w.secrets {
		values = append(values, secrets.Forms(secret)...)
	}
	return values
}

// masker is reused until there are more secrets, because thousands of them take long to prepare.
type masker struct {
	mu      sync.Mutex
	secrets []string
	mask    func(text string) string
}

func (w *workdir) mask(text string) string {
	m := &w.masker
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.mask == nil || !slices.Equal(m.secrets, w.secrets) {
		m.secrets = slices.Clone(w.secrets)
		m.mask = exec.Masker(w.maskedValues())
	}
	return m.mask(text)
}

// log sends text that was held back until its secrets were known.
func (w *workdir) log(sink engine.Sink, text string) {
	if sink == nil {
		return
	}
	for line := range strings.Lines(w.mask(string(withoutState([]byte(text))))) {
		sink(strings.TrimSuffix(line, "\n"))
	}
}

// learnSecrets masks the sensitive values of a plan or state file, or by default of the
// stored state, and returns its JSON. It only improves the report of another failure, so its own is ignored.
func (w *workdir) learnSecrets(ctx context.Context, file ...string) digest.Value {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer cancel()
	c := call{args: append([]string{"show", "-json"}, file...), exact: true}
	if len(file) > 0 && within(w.t.RunDir, file[0]) {
		c.reads = file
	}
	doc, err := w.document(ctx, c)
	if err != nil {
		return digest.Value{}
	}
	w.addSecrets(secrets.Texts(secrets.InPlan(doc)))
	return doc
}

// learnPlanFailure masks what the errors of a failed plan may quote. Terraform saves a partial plan after some errors.
func (w *workdir) learnPlanFailure(ctx context.Context, file string) {
	if _, err := w.private.Lstat(savedPlan); err == nil {
		w.addSecrets(secrets.Texts(w.remoteSecrets(ctx, w.learnSecrets(ctx, file))))
	} else if !w.live() {
		state, _ := w.pull(ctx) // the plan's own error is the one to report
		w.addSecrets(secrets.Texts(secrets.InState(state)))
	}
}

// learnAppliedSecrets masks the values that a failed apply generated, such as passwords, and returns the state that it left.
func (w *workdir) learnAppliedSecrets(ctx context.Context) digest.Value {
	if _, err := w.tree.Lstat(filepath.Join(w.rel, erroredFile)); err == nil {
		return w.learnSecrets(ctx, erroredFile)
	}
	return w.learnSecrets(ctx)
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
