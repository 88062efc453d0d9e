package guards

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/chant-bot/chant/engine/changeset"
	"github.com/chant-bot/chant/engine/cover"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/drivers/ledger"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/plans/terraform"
	"github.com/chant-bot/chant/engine/record"
)

// Shown has the source hashes, executable code and evidence of each member of a plan: what an approval covers besides the
// plan's document. The ledger stores it under its hash, so approvals survive the loss of the database.
type Shown struct {
	Sources  map[string]string              `json:"sources"`
	Code     map[string]terraform.RunsCode  `json:"code"`
	Evidence map[string]*terraform.Evidence `json:"evidence,omitempty"`
	// SourcesV1 lets a stored plan be compared with an older approval. It is not written
	// to the ledger.
	SourcesV1 map[string]string `json:"sourcesV1,omitempty"`
	// Origin is set for the plan of a pull request. Its head and base commits are copied into the approval record.
	Origin *Origin `json:"origin,omitempty"`
}

// ShownOf is the inverse of [Shown.Side].
func ShownOf(s cover.Side) Shown {
	return Shown{Sources: s.Sources, SourcesV1: s.SourcesV1, Code: s.Code, Evidence: s.Evidence}
}

// Side combines doc and s into the form in which package cover compares plans.
func (s Shown) Side(doc *changeset.Document) cover.Side {
	return cover.Side{Doc: doc, Sources: s.Sources, SourcesV1: s.SourcesV1, Code: s.Code, Evidence: s.Evidence}
}

// Hash returns the sources hash, which an approval stores beside the plan's digest. It is "" without sources.
func (s Shown) Hash() string { return s.Side(nil).Hash() }

// Bind returns the approval with the commits that the plan was made from.
func (s Shown) Bind(a gate.Approval) gate.Approval {
	if s.Origin != nil {
		a.Head = s.Origin.Head
		a.Base = s.Origin.Base
	}
	return a
}

func evidencePath(prefix, hash string) (string, error) {
	d, err := digest.Parse(hash)
	if err != nil {
		return "", fmt.Errorf("sources hash %q: %w", hash, err)
	}
	return prefix + "_sources/" + d.Hex()[:2] + "/" + d.Hex() + ".json", nil
}

// readEvidence loads the Shown stored under a hash. Invalid content is treated as missing, which can
// only make an approval cover less.
func readEvidence(snap *ledger.Snapshot, prefix, hash string) (Shown, error) {
	path, err := evidencePath(prefix, hash)
	if err != nil {
		return Shown{}, nil //nolint:nilerr // invalid content counts as missing
	}
	data, found, vouched, err := readPlanFile(snap, path)
	if err != nil || !found {
		return Shown{}, err
	}
	var s Shown
	if err := json.Unmarshal(data, &s); err != nil {
		return Shown{}, nil //nolint:nilerr // invalid content counts as missing
	}
	if s.Hash() != hash && !vouched {
		return Shown{}, nil
	}
	return s, nil
}

// ApprovalFiles returns the files to store with an approval of doc, and the sources' hash. A document
// that seems to contain a secret is omitted, and so is a file that the forge refuses. Its approval then covers no merge.
func ApprovalFiles(prefix string, doc *changeset.Document, s Shown) ([]ledger.File, string, error) {
	hash := s.Hash()
	path, err := evidencePath(prefix, hash)
	if err != nil {
		return nil, "", err
	}
	s.SourcesV1 = nil
	s.Origin = nil
	body, err := json.MarshalIndent(s, "", "  ")
	if err != nil {
		return nil, "", fmt.Errorf("encoding the approved sources: %w", err)
	}
	files := []ledger.File{refusable(prefix, path, append(body, '\n'))}
	if Withheld(doc) == "" {
		files = append(files, refusable(prefix, record.DocumentPath(prefix, doc.Digest), doc.JSON()))
	}
	return files, hash, nil
}

// Origin is what a pull request's plan was made from, beyond the hashes of its sources.
type Origin struct {
	// Head was merged into Base, the tip of the base branch.
	Head string `json:"head"`
	Base string `json:"base"`
	// Started is when planning began. The plan may not reflect an apply that ran after that.
	Started time.Time `json:"started"`
	// Engines has each member's planner version. The Nothing map is true for members that have nothing to apply.
	Engines map[string]string `json:"engines"`
	Nothing map[string]bool   `json:"nothing"`
	// Changed lists the members whose own inputs changed.
	Changed []string `json:"changed,omitempty"`
	// Renamed has the new name of each root or command that Head renames.
	Renamed map[string]string `json:"renamed,omitempty"`
	// Uses lists, by root, unapplied commits up to Base whose code the pull request brings into that root, as by calling a
	// module that they edited. It also lists the commits that edited the root's inputs and had no merge record yet.
	Uses map[string][]string `json:"uses,omitempty"`
	// Rules identifies the policies and owner rules that the plan was checked against.
	Rules string `json:"rules,omitempty"`
}
