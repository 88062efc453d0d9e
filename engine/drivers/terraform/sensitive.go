package terraform

import (
	"context"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/exec"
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
	return slices.Concat(textSecrets(w.d.cfg.Env), textSecrets(w.t.Credentials), w.secrets)
}

func (w *workdir) mask(text string) string {
	return exec.Mask(text, w.maskedValues())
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
	w.addSecrets(sensitiveIn(doc))
	return doc
}

// learnAppliedSecrets masks the values that a failed apply generated, such as passwords, and returns the state that it left.
func (w *workdir) learnAppliedSecrets(ctx context.Context) digest.Value {
	if _, err := w.tree.Lstat(filepath.Join(w.rel, erroredFile)); err == nil {
		return w.learnSecrets(ctx, erroredFile)
	}
	return w.learnSecrets(ctx)
}

// sensitiveIn lists the strings and numbers that a JSON plan or state marks sensitive.
func sensitiveIn(doc digest.Value) []string {
	var s sensitive
	for _, values := range []digest.Value{doc.Get("values"), doc.Get("planned_values"), doc.Get("prior_state").Get("values")} {
		s.module(values.Get("root_module"))
		for _, o := range itemsOf(values.Get("outputs")) {
			s.marked(o.Get("value"), o.Get("sensitive"))
		}
	}
	for _, r := range slices.Concat(itemsOf(doc.Get("resource_changes")), itemsOf(doc.Get("resource_drift"))) {
		change := r.Get("change")
		s.marked(change.Get("before"), change.Get("before_sensitive"))
		s.marked(change.Get("after"), change.Get("after_sensitive"))
	}
	s.variables(doc.Get("configuration").Get("root_module"), doc.Get("variables"), "value")
	return s
}

type sensitive []string

func (s *sensitive) module(m digest.Value) {
	for _, r := range itemsOf(m.Get("resources")) {
		s.marked(r.Get("values"), r.Get("sensitive_values"))
	}
	for _, child := range itemsOf(m.Get("child_modules")) {
		s.module(child)
	}
}

func (s *sensitive) variables(module, given digest.Value, field string) {
	declared := module.Get("variables")
	for i, name := range declared.Keys() {
		v := declared.At(i)
		s.marked(given.Get(name).Get(field), v.Get("sensitive"))
		s.marked(v.Get("default"), v.Get("sensitive"))
	}
	for _, call := range itemsOf(module.Get("module_calls")) {
		s.variables(call.Get("module"), call.Get("expressions"), "constant_value")
	}
}

// marked walks a value beside its marks, which have the same shape down to a true.
func (s *sensitive) marked(v, marks digest.Value) {
	if all, _ := marks.Bool(); all {
		*s = append(*s, scalarsIn(v)...)
	}
	for i, key := range marks.Keys() {
		s.marked(v.Get(key), marks.At(i))
	}
	if marks.Kind() == digest.Array {
		for i := range min(marks.Len(), v.Len()) {
			s.marked(v.At(i), marks.At(i))
		}
	}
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
