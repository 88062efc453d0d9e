package record

import (
	"net/url"
	"strconv"
	"strings"

	"github.com/chant-bot/chant/engine/digest"
)

// In every ledger path, prefix is that of the workspace project: "" or "_members/<name>/".

// MergePath returns the ledger path of a commit's Merge.
func MergePath(prefix, env, sha string) string { return sharded(prefix+"_merges/", env, sha) }

// AppliesPath returns the ledger path of a commit's Apply.
func AppliesPath(prefix, env, sha string) string { return sharded(prefix+"_applies/", env, sha) }

// CorrectionPath returns the ledger path of the nth drift correction of a commit.
func CorrectionPath(prefix, env, sha string, n int) string {
	return sharded(prefix+"_corrections/", env, sha+"-"+strconv.Itoa(n))
}

// GreenApplyPath returns the ledger path of an environment's last complete Apply.
func GreenApplyPath(prefix, env string) string {
	return prefix + "_green-applies/" + envSegment(env) + ".json"
}

// AttemptPath returns the ledger path of an environment's Attempt.
func AttemptPath(prefix, env string) string {
	return prefix + "_green-applies/" + envSegment(env) + ".attempt.json"
}

// BasePath returns the ledger path of an environment's Base.
func BasePath(prefix, env string) string {
	return prefix + "_green-applies/" + envSegment(env) + ".base.json"
}

// DocumentPath returns the ledger path of the change set with a digest.
func DocumentPath(prefix string, d digest.Digest) string {
	hex := d.Hex()
	if hex == "" {
		return ""
	}
	return prefix + "_documents/" + hex[:2] + "/" + hex + ".json"
}

func sharded(dir, env, sha string) string {
	sha = strings.ReplaceAll(url.PathEscape(sha), ".", "%2E") // so that an invalid one cannot leave the directory
	return dir + envSegment(env) + "/" + sha[:min(2, len(sha))] + "/" + sha + ".json"
}

// envSegment escapes an environment's name, so that it cannot leave its directory, and so that one named
// "prod.attempt" or "prod.base" cannot overwrite a record of prod.
func envSegment(env string) string {
	s := url.PathEscape(env)
	if env == "." || env == ".." || strings.HasSuffix(env, ".attempt") || strings.HasSuffix(env, ".base") {
		s = strings.ReplaceAll(s, ".", "%2E")
	}
	return s
}
