package terraform

import (
	"regexp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// Download is code that a plan uses and that is not in the repository.
type Download struct {
	// Name is a module's address, such as module.vpc, or a provider's.
	Name string `json:"name"`
	// Content is the hash of a module's files, or a provider's version.
	Content string `json:"content"`
	// Pinned reports that the repository's code names one version or commit of the download.
	Pinned bool `json:"pinned,omitempty"`
}

// OnlyPinned returns the downloads whose version the repository's code fixes.
func OnlyPinned(all []Download) []Download {
	return slices.DeleteFunc(slices.Clone(all), func(d Download) bool { return !d.Pinned })
}

// Unpinned names the downloads that can change without a commit. e may be nil.
func (e *Evidence) Unpinned() (names []string) {
	if e == nil {
		return nil
	}
	for _, d := range e.Downloads {
		if !d.Pinned {
			names = append(names, d.Name)
		}
	}
	return names
}

var (
	exactVersion = regexp.MustCompile(`(^|,)\s*=?\s*v?\d+\.\d+\.\d+\S*\s*(,|$)`)
	// exactSource accepts a version tag although tags can move. A module's content is compared anyway, so a tag needs no
	// warning.
	exactSource = regexp.MustCompile(`[?&](checksum=|(ref|version)=([0-9a-f]{7,64}|([^&]*[/_-])?v?\d+\.\d+\.\d+[^&]*)(&|$))`)
)

// IsPinned reports whether a module's source address names a commit, a release or a checksum.
func IsPinned(source string) bool { return exactSource.MatchString(source) }

// markPinned marks the downloads for which the plan's configuration names one version.
func markPinned(plan digest.Value, downloads []Download) []Download {
	pinned := map[string]bool{}
	configuration := plan.Get("configuration")
	for _, provider := range items(configuration.Get("provider_config")) {
		if exactVersion.MatchString(textOf(provider, "version_constraint")) {
			pinned[textOf(provider, "full_name")] = true
		}
	}
	pinnedModules(pinned, "", configuration.Get("root_module"))
	downloads = slices.Clone(downloads)
	for i, d := range downloads {
		downloads[i].Pinned = d.Pinned || pinned[d.Name]
	}
	slices.SortFunc(downloads, func(a, b Download) int { return strings.Compare(a.Name, b.Name) })
	return downloads
}

func pinnedModules(pinned map[string]bool, prefix string, module digest.Value) {
	calls := module.Get("module_calls")
	for i, name := range calls.Keys() {
		call, address := calls.At(i), prefix+"module."+name
		pinned[address] = IsPinned(textOf(call, "source")) || exactVersion.MatchString(textOf(call, "version_constraint"))
		pinnedModules(pinned, address+".", call.Get("module"))
	}
}
