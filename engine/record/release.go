package record

// An environment's list of releases has one line for each deployed artifact.

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"

	"github.com/chant-bot/chant/engine/digest"
)

// Release records that an artifact of a component was deployed to an environment.
type Release struct {
	Component, Env string
	// Digest is that of the artifact, not of a plan, so it is the same in every environment. It is not normalized.
	Digest string
	GitSHA string // commit the artifact was built from
	RunID  string
	// Timestamp is in UTC with milliseconds, as in "2026-11-30T10:00:00.000Z".
	Timestamp string
	Actor     string
	Origin    ReleaseOrigin // where the run was; the zero value is not written
}

// ReleaseOrigin says where a release ran.
type ReleaseOrigin struct {
	Forge string // github, gitlab or local
	Repo  string
	URL   string
}

// ReleasesPath returns the ledger path of an environment's releases. It rejects names that start with "_", which the
// ledger's own directories use.
func ReleasesPath(prefix, env string) (string, error) {
	segment := url.PathEscape(env)
	if segment == "" || segment[0] == '_' || segment == "." || segment == ".." {
		return "", fmt.Errorf("%q cannot name an environment with releases; use a name that starts with a letter or digit", env)
	}
	return prefix + segment + "/releases.jsonl", nil
}

// Check returns an error if a required field is empty, or the digest is invalid.
func (r Release) Check() error {
	for _, f := range r.required() {
		if f.value == "" {
			return fmt.Errorf("a release record needs %s", f.name)
		}
	}
	if _, err := digest.Parse(r.Digest); err != nil {
		return fmt.Errorf("%q is not the digest of an artifact: want sha256: and 64 hex digits, as its registry gives it", r.Digest)
	}
	return nil
}

type field struct{ name, value string }

func (r Release) required() []field {
	return []field{
		{"component", r.Component}, {"env", r.Env}, {"digest", r.Digest}, {"gitSha", r.GitSHA},
		{"runId", r.RunID}, {"timestamp", r.Timestamp}, {"actor", r.Actor},
	}
}

// Line returns the release as canonical JSON, without a newline.
func (r Release) Line() []byte {
	line, _ := digest.Canonical(r.value()) // strings and a small number always encode
	return line
}

// MarshalJSON returns Line.
func (r Release) MarshalJSON() ([]byte, error) { return r.Line(), nil }

func (r Release) value() digest.Value {
	fields := map[string]digest.Value{"version": digest.IntOf(1)}
	for _, f := range r.required() {
		fields[f.name] = digest.StringOf(f.value)
	}
	origin := map[string]digest.Value{}
	for _, f := range []field{{"forge", r.Origin.Forge}, {"repo", r.Origin.Repo}, {"url", r.Origin.URL}} {
		if f.value != "" {
			origin[f.name] = digest.StringOf(f.value)
		}
	}
	if len(origin) > 0 {
		fields["runOrigin"] = digest.ObjectOf(origin)
	}
	return digest.ObjectOf(fields)
}

// ParseReleases reads an environment's releases, oldest first. It skips invalid lines and counts them, so that the
// caller can warn.
func ParseReleases(data []byte) (records []Release, skipped int) {
	for line := range bytes.SplitSeq(data, []byte("\n")) {
		line = bytes.TrimSpace(line)
		if len(line) == 0 {
			continue
		}
		r, err := parseLine(line)
		if err != nil {
			skipped++
			continue
		}
		records = append(records, r)
	}
	return records, skipped
}

var errNotRelease = errors.New("not a release record")

func parseLine(line []byte) (Release, error) {
	v, err := digest.Decode(line)
	if err != nil || v.Kind() != digest.Object {
		return Release{}, errNotRelease
	}
	text := func(v digest.Value, name string) string {
		s, _ := v.Get(name).Text()
		return s
	}
	origin := v.Get("runOrigin")
	r := Release{
		Component: text(v, "component"), Env: text(v, "env"), Digest: text(v, "digest"), GitSHA: text(v, "gitSha"),
		RunID: text(v, "runId"), Timestamp: text(v, "timestamp"), Actor: text(v, "actor"),
		Origin: ReleaseOrigin{Forge: text(origin, "forge"), Repo: text(origin, "repo"), URL: text(origin, "url")},
	}
	for _, f := range r.required() {
		if f.value == "" {
			return Release{}, errNotRelease
		}
	}
	return r, nil
}

// LatestReleases returns the newest release of each component. Of two with the same timestamp, the later line wins.
func LatestReleases(records []Release) map[string]Release {
	latest := map[string]Release{}
	for _, r := range records {
		if old, ok := latest[r.Component]; !ok || r.Timestamp >= old.Timestamp {
			latest[r.Component] = r
		}
	}
	return latest
}
