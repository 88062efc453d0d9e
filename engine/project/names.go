package project

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// This file builds and parses the names of ops, gates and commit statuses. In it, member is the name of a workspace
// project, and is empty for the one in the top directory.

// OpPull returns the op of pull request n: the name that its approvals are filed under, such as "pr-12".
func OpPull(n int, projectName string) string { return withProject("pr-"+strconv.Itoa(n), projectName) }

// Short abbreviates a commit ID to the 12 digits that messages and ops use.
func Short(sha string) string { return sha[:min(12, len(sha))] }

// OpGreen is the op of the gates at which a commit's apply waits. sha has 40 to 64 hex digits.
func OpGreen(sha, projectName string) string {
	return withProject("green-"+Short(sha), projectName)
}

// OpRepair is the op of a project's nth repair, which replaces a resource on request. It names no commit, so that its
// approval outlives unrelated merges. Its prefix is one that declared Ops cannot have.
func OpRepair(n int, projectName string) string {
	return withProject("green-repair"+strconv.Itoa(n), projectName)
}

// RepairOf returns the number in the op of a repair, or 0 for another op.
func RepairOf(op string) (n int) {
	if _, err := fmt.Sscanf(op, "green-repair%d", &n); err != nil || n < 1 || OpRepair(n, ProjectOfOp(op)) != op {
		return 0
	}
	return n
}

func withProject(op, projectName string) string {
	if projectName == "" {
		return op
	}
	return op + "-" + projectName
}

var pullPattern = regexp.MustCompile(`^pr-([0-9]{1,18})(?:-([a-z0-9][a-z0-9-]*))?$`)

// PullOf is the inverse of OpPull.
func PullOf(op string) (n int, projectName string, ok bool) {
	m := pullPattern.FindStringSubmatch(op)
	if m == nil {
		return 0, "", false
	}
	n, err := strconv.Atoi(m[1])
	return n, m[2], err == nil
}

// ProjectOfOp returns the workspace project in the op of a pull request or a green commit. It returns "" for the project
// in the top directory, and for other ops.
func ProjectOfOp(op string) string {
	_, projectName, _ := PullOf(op)
	if rest, green := strings.CutPrefix(op, "green-"); green {
		_, projectName, _ = strings.Cut(rest, "-")
	}
	return projectName
}

// RoundGate is the gate of round n of an apply; the main pass is round 1.
func RoundGate(gate string, n int) string { return gate + "-round-" + strconv.Itoa(n) }

// WaveGate is the gate of wave k; the first wave is 1.
func WaveGate(gate string, k int) string { return gate + "-wave-" + strconv.Itoa(k) }

// DriftGate is a gate in the nth drift correction of a commit; the first is 1.
func DriftGate(gate string, n int) string { return gate + "-drift-" + strconv.Itoa(n) }

var notInRootGate = regexp.MustCompile(`[^A-Za-z0-9]`)

// RootGate returns the name of the gate at which one root of a green commit is approved alone. A hash in the name
// separates similar roots, and tells the suffix from a declared gate's name.
func RootGate(gate, member string) string {
	return fmt.Sprintf("%s-root-%.30s.%.3x", gate, notInRootGate.ReplaceAllString(member, "_"), sha256.Sum256([]byte(member)))
}

// HotfixGate is the gate at which a component's plan is approved ahead of the earlier environments. It counts as a root's gate.
func HotfixGate(gate, component string) string {
	return gate + "-hotfix-" + strings.TrimPrefix(RootGate("", component), "-root-")
}

// NoteMarker is the first line of chant's comment for an environment, by which the comment is found again.
func NoteMarker(env, projectName string) string {
	if projectName == "" {
		return "<!-- chant-pr:" + env + " -->"
	}
	return "<!-- chant-pr:" + env + ":" + projectName + " -->"
}

// The stages that a commit status can be named after.
const (
	StagePlan  = "plan"
	StageApply = "apply"
)

// maxContext is the longest name that forges accept for a commit status.
const maxContext = 255

// Context returns the name of a commit status: chant/<stage>, then /<project> for a workspace project, then @<env> if
// withEnv is set. A name that is too long is cut and ends in a hash, so that it stays distinct and stable.
func Context(stage, projectName, env string, withEnv bool) string {
	context := "chant/" + stage
	if projectName != "" {
		context += "/" + projectName
	}
	if withEnv {
		context += "@" + env
	}
	if utf8.RuneCountInString(context) <= maxContext {
		return context
	}
	sum := sha256.Sum256([]byte(context))
	suffix := "~" + hex.EncodeToString(sum[:6])
	return string([]rune(context)[:maxContext-len(suffix)]) + suffix
}

// SharedBranch reports whether a branch has several environments, so that its statuses must name them.
func SharedBranch(envs []Env) bool { return len(envs) > 1 }

// LedgerPrefix returns the directory of a workspace project's files on the ledger branch. It is "" for the project in
// the top directory.
func LedgerPrefix(projectName string) string {
	if projectName == "" {
		return ""
	}
	return "_members/" + projectName + "/"
}

// ProjectOfPrefix is the inverse of LedgerPrefix.
func ProjectOfPrefix(prefix string) string {
	return strings.TrimSuffix(strings.TrimPrefix(prefix, "_members/"), "/")
}

// LeaseKey returns the key of the lease that lets only one apply run in an environment. It starts with the ledger
// prefix, so that the git ref of a workspace project cannot collide with that of an environment of the same name.
func LeaseKey(env, projectName string) string {
	if projectName == "" {
		return "ci-apply/" + env
	}
	return fmt.Sprintf("%sci-apply/%s/%s", LedgerPrefix(projectName), projectName, env)
}
