package installer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"unicode"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/providers"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/sandbox"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfjson"
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/tfoutput"
)

// DefaultSmallSchema is the size in bytes below which Terraform loads a schema faster than it starts a proxy.
const DefaultSmallSchema = 256 << 10

// UsedTypes are the resource types and data sources that a plan's proxies had, by provider address.
type UsedTypes map[string][]string

// findProxies returns a proxy for each cached provider whose schema is large enough to gain from one.
func (in *Installer) findProxies(ctx context.Context, pins providers.Lock, sink engine.Sink) sandbox.Proxies {
	found := sandbox.Proxies{}
	if len(pins) == 0 || in.NoSchemaCache || in.tf.Planner == "choudoufu" { // choudoufu discovers resources of any type
		return found
	}
	for address, pin := range pins {
		if !in.linked.Has(pin) {
			continue
		}
		p, err := in.proxyFor(ctx, in.linked[pin.Path()])
		if err != nil {
			in.tf.Secrets.Log(sink, fmt.Sprintf("chant: no schema cache for %s: %s", address, tfoutput.OneLine(err.Error())))
		} else if p.Schema.Size() >= in.SmallSchema && p.Schema.Stable() {
			found[address] = p
		}
	}
	return found
}

// PlanProxies returns proxies whose schemas have only the resource types that a plan can need.
func (in *Installer) PlanProxies(ctx context.Context, readState func() (digest.Value, error), sink engine.Sink) (sandbox.Proxies, UsedTypes) {
	found := in.findProxies(ctx, in.Pins, sink)
	if len(found) == 0 {
		return nil, nil
	}
	words, err := in.possibleTypes(readState)
	if err != nil { // the plan will fail too, with a masked message
		in.tf.Secrets.Log(sink, "chant: no schema cache: a module or the state could not be read")
		return nil, nil
	}
	types := UsedTypes{}
	for address, p := range found {
		p.Schema, types[address] = p.Schema.Only(words)
		found[address] = p
	}
	return found, types
}

// possibleTypes returns the resource types in the state, and every word of the configuration. A surplus word
// only costs time, and no block that can name a type is missed.
func (in *Installer) possibleTypes(readState func() (digest.Value, error)) (map[string]bool, error) {
	modules, err := in.tf.Modules().List()
	if err != nil {
		return nil, err
	}
	words := map[string]bool{}
	between := func(r rune) bool { return r != '_' && r != '-' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for _, m := range modules {
		files, err := in.tf.Modules().Load(m.Path)
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			for word := range bytes.FieldsFuncSeq(file.Text, between) {
				words[string(word)] = true
			}
		}
	}
	state, err := readState()
	for _, r := range tfjson.Items(state.Get("resources")) {
		words[tfjson.TextAt(r, "type")] = true
	}
	return words, err
}

// SavedProxies returns the proxies for a saved plan. It trusts the plan only for the names of types, and takes
// their schemas from the cache.
func (in *Installer) SavedProxies(ctx context.Context, types UsedTypes, sink engine.Sink) sandbox.Proxies {
	pins := providers.Lock{}
	used := map[string]bool{}
	for address, names := range types {
		pins[address] = in.Pins[address]
		for _, name := range names {
			used[name] = true
		}
	}
	found := in.findProxies(ctx, pins, sink)
	for address, p := range found {
		p.Schema, _ = p.Schema.Only(used)
		found[address] = p
	}
	return found
}

// useProxies installs a command's proxies, and restores the providers that an earlier command
// replaced. It returns the programs that the sandbox must show.
func (in *Installer) useProxies(wanted sandbox.Proxies) (programs []string, err error) {
	if len(wanted)+len(in.proxied) == 0 {
		return nil, nil
	}
	for address, pin := range in.Pins {
		if p, ok := wanted[address]; ok {
			err = errors.Join(err, p.Install(in.tf.Tree, filepath.Join(in.ProvidersDir(), pin.Path())))
			programs = append(programs, p.Self)
		} else if _, ok := in.proxied[address]; ok {
			err = errors.Join(err, in.linkProvider(pin))
		}
	}
	in.proxied = wanted
	return slices.Compact(programs), err
}
