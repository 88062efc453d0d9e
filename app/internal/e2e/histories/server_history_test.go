//go:build e2e || soak

package histories

import (
	"fmt"
	"slices"
	"strings"
)

const (
	ciHistories   = "testdata/server/*.steps"
	soakHistories = "testdata/server/soak/*.steps"
	admin         = "lead"
)

// An act is what a person does in a server history.
type act string

// These name a pull request. The first ones push to it, and open it if it is new.
const (
	edits         act = "edits"        // gives each named resource a new value
	breaks        act = "breaks"       // edits, and starts an outage during which those edits fail to apply
	fixesScript   act = "fixes-script" // edits the provisioner that makes each named resource fail, and no value
	reverts       act = "reverts"      // gives each named resource its previous value
	addsTenant    act = "adds-tenant"
	addsEnv       act = "adds-environment"
	renamesEnv    act = "renames-environment"
	movesEnv      act = "moves-environment" // renames its directory too, and so its roots
	switchesOn    act = "switches-on"       // applyOnMerge
	fixesBranch   act = "corrects-branch"
	touchesRules  act = "touches-declaration"
	switchesNotes act = "switches-notes" // between one note and one for each environment
	touchesReadme act = "touches-readme" // which is no input
	asksForPlan   act = "asks-for-plan"  // comments chant plan
	approves      act = "approves"       // presses Approve
	postsLine     act = "posts-line"
	typesLine     act = "types-line" // forges an approval on the ledger, in the outsider's name
	postsHotfix   act = "posts-hotfix"
	freezes       act = "freezes" // the roots of the named resources
	unfreezes     act = "unfreezes"
	cancels       act = "cancels"
	waives        act = "waives" // posts the waive commands
	revokes       act = "revokes"
	dismisses     act = "dismisses" // every review
	updates       act = "updates"   // presses "Update branch"
	squashes      act = "squashes"
	merges        act = "merges"
	rebases       act = "rebases"
	fastForwards  act = "fast-forwards"
	closes        act = "closes"
	reopens       act = "reopens"
	retargetsPull act = "retargets" // to a branch that is not deployed, or back
)

const (
	rewritesBranch act = "rewrites-branch" // amends its tip
	resetsBranch   act = "resets-branch"   // drops its last merge
	renamesBranch  act = "renames-branch"
	isRenamed      act = "is-renamed"
	isDisabled     act = "is-disabled"
	passesChecks   act = "passes-checks" // of the tip
	failsChecks    act = "fails-checks"  // of the tip, although they have passed
	restarts       act = "restarts-server"
	kills          act = "kills-server" // once it is idle, and starts it again
	sweeps         act = "waits-for-sweep"
	endsOutage     act = "ends-outage"
	follows        act = "follows-notes"
)

// These name resources in the cloud, and no pull request.
const (
	setsByHand   act = "sets-by-hand"
	undoesByHand act = "undoes-by-hand"
	bumpsSerial  act = "bumps-serial" // which only the provider sets
)

var (
	cloudActs = []act{setsByHand, undoesByHand, bumpsSerial}
	pullActs  = []act{
		edits, breaks, reverts, postsHotfix, freezes, unfreezes, cancels, addsTenant, addsEnv, renamesEnv, movesEnv, switchesOn, fixesBranch, touchesRules, switchesNotes, approves, postsLine, waives, revokes, dismisses,
		updates, squashes, merges, rebases, fastForwards, closes, reopens, retargetsPull, touchesReadme, asksForPlan, typesLine,
	}
	mergeActs = []act{squashes, merges, rebases, fastForwards}
	otherActs = []act{rewritesBranch, resetsBranch, renamesBranch, passesChecks, restarts, kills, sweeps, endsOutage, follows, isRenamed, isDisabled}
	// The generator plays neither of these, so that its seeds keep their histories.
	storedOnlyActs  = []act{fixesScript}
	storedOtherActs = []act{failsChecks}
	// resourceActs name resources too.
	resourceActs = []act{edits, breaks, fixesScript, reverts, freezes, unfreezes}
)

// A twist is what goes wrong around a step.
type twist string

const (
	lost       twist = "lost"      // its webhooks never arrive
	repeated   twist = "repeated"  // they arrive twice
	delayed    twist = "delayed"   // they arrive after those of the next step, last first
	late       twist = "late"      // the first reads miss its comment or review
	offline    twist = "offline"   // the server is stopped meanwhile
	hurried    twist = "hurried"   // the next step does not wait for the server
	overtaken  twist = "overtaken" // its comment has no webhook, and no sweep finds it before the merge
	checksFail twist = "checks-fail"
	checksHang twist = "checks-hang"
)

var twists = []twist{lost, repeated, delayed, late, offline, hurried, overtaken, checksFail, checksHang}

// A trait is a way in which the first commit or the installation differs from the smallest one.
type trait string

const (
	withCI          trait = "ci"     // a check is required
	withDev         trait = "dev"    // there is a second environment
	manually        trait = "manual" // applyOnMerge is off in prod
	withTenants     trait = "tenants"
	withOwners      trait = "owners"       // prod-db and the list of tenants have code owners
	withPolicy      trait = "policy"       // it denies every change to deniedResource
	withReader      trait = "reader"       // prod-dns reads an output of prod-db that is unknown until the apply
	withKnownOutput trait = "known-output" // with a reader: the plan of prod-db has that value
	withPreview     trait = "preview"      // with a reader: it uses the unknown value as it is, so chant can preview it
	withQuorum      trait = "quorum"       // two people must approve
	separately      trait = "separate"     // each environment has its own note and statuses
	withPools       trait = "pools"        // a worker for each of two pools, and a server that runs no repository code
	withDrift       trait = "drift"        // the resources are in a cloud, where people can change them
	unblocked       trait = "unblocked"    // blockMerge is off
	withSecret      trait = "secret"       // prod-app and prod-db read a sensitive output, which must change nothing else

	// These are rules in the server's settings. The declaration does not have them.
	withCentralQuorum trait = "central-quorum" // two people must approve in prod
	withCentralOwners trait = "central-owners" // a guardian must approve in prod
	withCentralReview trait = "central-review" // the review rule, in every environment
	withCentralPolicy trait = "central-policy" // it denies every change to deniedResource, and nobody can waive that
)

var traits = []trait{
	withCI, withDev, manually, withTenants, withOwners, withPolicy, withReader, withKnownOutput, withPreview, withQuorum, separately, withPools,
	withDrift, withSecret, withCentralQuorum, withCentralOwners, withCentralReview, withCentralPolicy, unblocked,
}

// A move is a step of a server history. One that is not possible does nothing, so any can be dropped.
type move struct {
	who       string
	act       act
	pull      string // its branch
	resources []string
	twists    []twist
}

func (m move) has(t twist) bool { return slices.Contains(m.twists, t) }

func (m move) isMerge() bool { return slices.Contains(mergeActs, m.act) }

func (m move) String() string {
	text := strings.Join(append([]string{m.who, strings.TrimSpace(string(m.act) + " " + m.pull)}, m.resources...), " ")
	if len(m.twists) > 0 {
		text += ": " + joinWords(m.twists)
	}
	return text
}

type serverHistory struct {
	traits []trait
	moves  []move
}

func (h serverHistory) has(t trait) bool { return slices.Contains(h.traits, t) }

// String gives the form that is stored in testdata.
func (h serverHistory) String() string {
	text := strings.TrimSpace("start: "+joinWords(h.traits)) + "\n"
	for _, m := range h.moves {
		text += m.String() + "\n"
	}
	return text
}

func parseServerHistory(text string) (h serverHistory, err error) {
	for line := range strings.Lines(text) {
		head, tail, _ := strings.Cut(strings.TrimSpace(line), ":")
		switch {
		case head == "" || head[0] == '#':
		case head == "start":
			h.traits, err = knownWords(tail, traits)
		default:
			var m move
			m, err = parseMove(strings.Fields(head), tail)
			h.moves = append(h.moves, m)
		}
		if err != nil {
			return h, fmt.Errorf("%q: %w", strings.TrimSpace(line), err)
		}
	}
	return h, nil
}

func parseMove(words []string, tail string) (m move, err error) {
	switch {
	case len(words) == 2 && slices.Contains(slices.Concat(otherActs, storedOtherActs), act(words[1])):
	case len(words) >= 3 && slices.Contains(cloudActs, act(words[1])):
		m.resources, err = knownWords(strings.Join(words[2:], " "), cloudResources)
	case len(words) >= 3 && slices.Contains(slices.Concat(pullActs, storedOnlyActs), act(words[1])) && (len(words) > 3) == slices.Contains(resourceActs, act(words[1])):
		m.pull = words[2]
		m.resources, err = knownWords(strings.Join(words[3:], " "), serverResources)
	default:
		err = fmt.Errorf("want a person and one of %v, one of %v and a pull request, or one of %v and a resource", otherActs, pullActs, cloudActs)
	}
	if err != nil {
		return m, err
	}
	m.who = words[0]
	m.act = act(words[1])
	m.twists, err = knownWords(tail, twists)
	return m, err
}

func knownWords[W ~string](text string, known []W) (words []W, _ error) {
	for word := range strings.FieldsSeq(text) {
		if !slices.Contains(known, W(word)) {
			return nil, fmt.Errorf("%q is none of %v", word, known)
		}
		words = append(words, W(word))
	}
	return words, nil
}

func joinWords[W ~string](words []W) string { return strings.Trim(fmt.Sprint(words), "[]") }
