package record

import (
	"errors"
	"fmt"
)

// Rewrite records that a branch has lost a commit which an environment had deployed. The environment's
// history then starts again, as if one merge had led from Base to Commit.
type Rewrite struct {
	Version int    `json:"version"`
	Env     string `json:"env"`
	// Replaced is the commit that the branch has lost.
	Replaced string `json:"replaced"`
	Commit   string `json:"commit"`
	Base     string `json:"base"`
	// Pushed equals Base if Base is the first commit of the new history. Its authors then count as authors of Commit too.
	Pushed string `json:"pushed,omitempty"`
	// Rules are the commits whose approval requirements were in force before.
	Rules     []string `json:"rules"`
	Timestamp string   `json:"timestamp"`
	// Approved is set in [States] once an apply has started with the approval that a rewrite needs.
	Approved bool `json:"approved,omitempty"`
}

// RewritePath returns the ledger path of the Rewrite with a Commit.
func RewritePath(prefix, env, sha string) string { return sharded(prefix+"_rewrites/", env, sha) }

// JSON returns the record as stored.
func (r Rewrite) JSON() []byte {
	r.Version = Version
	return encode(r)
}

// ParseRewrite reads the record.
func ParseRewrite(data []byte) (r Rewrite, err error) {
	if err = decode(data, &r); err == nil {
		err = errors.Join(version(r.Version), r.check())
	}
	if err != nil {
		return Rewrite{}, fmt.Errorf("reading the record of a rewrite: %w", err)
	}
	return r, nil
}

func (r Rewrite) check() error {
	return errors.Join(
		named("env", r.Env), sha("replaced", r.Replaced), sha("commit", r.Commit), sha("base", r.Base),
		shas("rules", r.Rules), moment("timestamp", r.Timestamp),
	)
}
