package auditing

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/app/internal/stages/redacting"
	"github.com/chant-bot/chant/engine/changelog"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/project"
)

// Shelf stores the Index of one repository, as named parts. It is a cache, and may lose any part at any time.
type Shelf interface {
	// Part returns a stored part, or nil if it is missing.
	Part(ctx context.Context, name string) ([]byte, error)
	// Replace stores some parts, and deletes all others except those to keep.
	Replace(ctx context.Context, parts map[string][]byte, keep map[string]bool) error
}

// Index is a cache of a ledger's applied changes, split into parts so that a web page reads only what it shows. No
// decision and no audit uses it. It is not safe for concurrent use.
type Index struct {
	// Unstored is the error from storing the index on the Shelf. The index can still be read.
	Unstored error

	client  *repository.Client
	current *project.Declaration
	shelf   Shelf
	snap    *ledger.Snapshot
	catalog catalog
	// made are the parts that this index has made, by name.
	made map[string][]byte
}

// indexFormat must change whenever the same records would give other parts.
const indexFormat = 2

// CatalogName names the only part that is not named by its content. Replacing it switches the whole index, so a replica
// never reads a mix of two.
const CatalogName = "catalog"

// catalog lists the parts of an index.
type catalog struct {
	Format int            `json:"format"`
	Ledger ledger.Version `json:"ledger"`
	// Vouched has the redacted plan files that are trusted in place of their originals.
	Vouched  map[string]bool `json:"vouched,omitempty"`
	Signed   bool            `json:"signed,omitempty"`
	Warnings []string        `json:"warnings,omitempty"`
	Envs     []envIndex      `json:"envs,omitempty"`
}

// envIndex is the index of one environment of one workspace project. The records of its recent commits may still
// change. Older commits are "closed", which means assumed final. If a record of one does change, the index is built
// again.
type envIndex struct {
	Name     string   `json:"name"`
	Project  string   `json:"member,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	// Renames are the merges that renamed a root.
	Renames []string `json:"renames,omitempty"`
	Recent  []string `json:"recent,omitempty"`
	Latest  volume   `json:"latest"`
	// ClosedAt is when the newest commit in Closed got its first ledger record.
	ClosedAt string   `json:"closedAt,omitempty"`
	Closed   []volume `json:"closed,omitempty"` // oldest first
	// Roots has, by root, the name of the part that summarises its changes in Closed.
	Roots map[string]string `json:"roots,omitempty"`
}

// volume names the two parts that hold the changes of some commits: one by run and pull request, newest first, and one
// by resource, oldest first.
type volume struct {
	changelog.Extent

	Lines   string `json:"lines,omitempty"`
	Changes string `json:"changes,omitempty"`
}

// errRebuild means that the stored index cannot be used or extended.
var errRebuild = errors.New("the index of the ledger is incomplete")

// OpenIndex brings the stored index up to date with the clone's copy of the ledger.
func OpenIndex(ctx context.Context, client *repository.Client, current *project.Declaration, shelf Shelf) (*Index, error) {
	snap, err := client.Ledger.Offline(ctx)
	if err != nil {
		return nil, err
	}
	x := &Index{client: client, current: current, shelf: shelf, snap: snap, made: map[string][]byte{}}
	if snap.Tip() == "" {
		return x, nil
	}
	err = readPart(ctx, x, CatalogName, &x.catalog)
	if err == nil {
		err = x.extend(ctx)
	}
	if errors.Is(err, errRebuild) {
		err = x.rebuild(ctx)
	}
	return x, err
}

// Envs returns the names of the environments that have records.
func (x *Index) Envs() (names []string) {
	for _, env := range x.catalog.Envs {
		names = append(names, env.Name)
	}
	return names
}

// warnings says what the history of some environments may lack.
func (x *Index) warnings(envs []envIndex) []string {
	all := slices.Clone(x.catalog.Warnings)
	for _, env := range envs {
		all = append(all, env.Warnings...)
	}
	return slices.Compact(slices.Sorted(slices.Values(all))) // some records are read twice
}

func (x *Index) needsSignatures() bool { return redacting.NeedsSignature(x.current.Identity) }

// retrying calls read. If a part is lost, it builds the index again and repeats the call.
func (x *Index) retrying(ctx context.Context, read func() error) error {
	if err := read(); !errors.Is(err, errRebuild) {
		return err
	}
	if err := x.rebuild(ctx); err != nil {
		return err
	}
	return read()
}

// readPart decodes the named part into value. It does nothing if name is empty.
func readPart[T any](ctx context.Context, x *Index, name string, value *T) (err error) {
	if name == "" {
		return nil
	}
	data := x.made[name]
	if data == nil {
		data, err = x.shelf.Part(ctx, name)
	}
	if err == nil && json.Unmarshal(data, value) != nil {
		return errRebuild
	}
	return err
}

// makePart encodes a value as a new part of the index, and returns its name, which is a hash of its content.
func makePart[T any](x *Index, value T) string {
	data, _ := json.Marshal(value) //nolint:errchkjson // records have only plain values
	sum := sha256.Sum256(data)
	name := hex.EncodeToString(sum[:12])
	x.made[name] = data
	return name
}

func (x *Index) store(ctx context.Context) {
	keep := map[string]bool{}
	for _, env := range x.catalog.Envs {
		for _, v := range env.volumes() {
			keep[v.Lines] = true
			keep[v.Changes] = true
		}
		for _, summary := range env.Roots {
			keep[summary] = true
		}
	}
	maps.DeleteFunc(x.made, func(name string, _ []byte) bool { return !keep[name] })
	parts := maps.Clone(x.made)
	parts[CatalogName], _ = json.Marshal(x.catalog) //nolint:errchkjson // it has only plain values
	x.Unstored = x.shelf.Replace(ctx, parts, keep)
}

// volumes returns the environment's volumes, oldest first.
func (env envIndex) volumes() []volume { return append(slices.Clip(env.Closed), env.Latest) }
