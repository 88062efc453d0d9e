package terraform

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
	"github.com/chant-bot/chant/engine/drivers/terraform/internal/proxy"
	"github.com/chant-bot/chant/engine/drivers/terraform/tffiles"
)

// defaultSmallSchema is the size in bytes below which Terraform loads a schema faster than it starts a proxy.
const defaultSmallSchema = 256 << 10

// proxies replace providers for one command, by provider address.
type proxies map[string]proxy.Proxy

// usedTypes are the resource types and data sources that a plan's proxies had, by provider address.
type usedTypes map[string][]string

// findProxies returns the proxies that are worth starting, with their whole schemas.
func (in *installer) findProxies(ctx context.Context, pins providers.Lock, sink engine.Sink) proxies {
	found := proxies{}
	if len(pins) == 0 || in.noSchemaCache || in.tf.planner == "choudoufu" { // which discovers resources of any type
		return found
	}
	for address, pin := range pins {
		if !in.linked.Has(pin) {
			continue
		}
		p, err := in.proxyFor(ctx, in.linked[pin.Path()])
		if err != nil {
			in.tf.secrets.log(sink, fmt.Sprintf("chant: no schema cache for %s: %s", address, oneLine(err.Error())))
		} else if p.Schema.Size() >= in.smallSchema && p.Schema.Stable() {
			found[address] = p
		}
	}
	return found
}

// planProxies returns proxies with the types that a plan can need.
func (in *installer) planProxies(ctx context.Context, readState func() (digest.Value, error), sink engine.Sink) (proxies, usedTypes) {
	found := in.findProxies(ctx, in.pins, sink)
	if len(found) == 0 {
		return nil, nil
	}
	words, err := in.possibleTypes(readState)
	if err != nil { // the plan reports it better, and masks more
		in.tf.secrets.log(sink, "chant: no schema cache: a module or the state could not be read")
		return nil, nil
	}
	types := usedTypes{}
	for address, p := range found {
		p.Schema, types[address] = p.Schema.Only(words)
		found[address] = p
	}
	return found, types
}

// possibleTypes returns the types in the state, and every word of the configuration. Too many
// types only cost time, and words need no knowledge of the blocks that can name one.
func (in *installer) possibleTypes(readState func() (digest.Value, error)) (map[string]bool, error) {
	modules, err := in.tf.modules().list()
	if err != nil {
		return nil, err
	}
	words := map[string]bool{}
	between := func(r rune) bool { return r != '_' && r != '-' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for _, m := range modules {
		files, err := in.tf.modules().loadModule(m.Path)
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
	for _, r := range itemsOf(state.Get("resources")) {
		words[textAt(r, "type")] = true
	}
	return words, err
}

func (im installedModules) loadModule(dir string) (tffiles.Module, error) {
	files, err := tffiles.Load(im.tree.FS(), dir, im.planner)
	if err != nil { // a link may lead to the shared part of the checkout
		return tffiles.Load(im.base.FS(), dir, im.planner)
	}
	return files, nil
}

// savedProxies returns proxies for a saved plan. Only the names come from the plan: the schemas
// are from this driver's cache.
func (in *installer) savedProxies(ctx context.Context, types usedTypes, sink engine.Sink) proxies {
	pins, used := providers.Lock{}, map[string]bool{}
	for address, names := range types {
		pins[address] = in.pins[address]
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
func (in *installer) useProxies(wanted proxies) (programs []string, err error) {
	if len(wanted)+len(in.proxied) == 0 {
		return nil, nil
	}
	for address, pin := range in.pins {
		if p, ok := wanted[address]; ok {
			err = errors.Join(err, p.Install(in.tf.tree, filepath.Join(in.providersDir(), pin.Path())))
			programs = append(programs, p.Self)
		} else if _, ok := in.proxied[address]; ok {
			err = errors.Join(err, in.linkProvider(pin))
		}
	}
	in.proxied = wanted
	return slices.Compact(programs), err
}
