package api

import (
	"time"

	"github.com/chant-bot/chant/engine/changelog"
)

// The comments of fields are in openapi.yaml. Fields may be added, but not renamed or removed.

// RepositoryRef names a repository.
type RepositoryRef struct {
	ID    string `json:"id"`
	Forge string `json:"forge"`
	Name  string `json:"name"`
}

// Repository is a repository that the server knows.
type Repository struct {
	RepositoryRef

	URL           string `json:"url,omitempty"`
	DefaultBranch string `json:"defaultBranch,omitempty"`
}

// Place is an environment of a repository, or of one of its workspace projects.
type Place struct {
	Repository RepositoryRef `json:"repository"`
	Env        string        `json:"env"`
	Project    string        `json:"member,omitempty"`
}

// Pull is a pull request.
type Pull struct {
	Number int    `json:"number"`
	Title  string `json:"title,omitempty"`
	Author string `json:"author,omitempty"`
	URL    string `json:"url,omitempty"`
}

// PullDetail is a pull request with how far it has got in each environment.
type PullDetail struct {
	Pull

	Repository RepositoryRef `json:"repository"`
	State      string        `json:"state"`
	Head       string        `json:"head"`
	Branch     string        `json:"branch"`
	MergedBy   string        `json:"mergedBy,omitempty"`
	Summary    string        `json:"summary,omitempty"`
	Next       string        `json:"next,omitempty"`
	Envs       []PullEnv     `json:"envs"`
	Timeline   []Event       `json:"timeline"`
	PageURL    string        `json:"pageUrl"`
}

// PullEnv is a pull request in one environment.
type PullEnv struct {
	Env        string       `json:"env"`
	Project    string       `json:"member,omitempty"`
	Phase      string       `json:"phase"`
	State      string       `json:"state"`
	Changes    *PullChanges `json:"changes,omitempty"`
	ApprovedBy []string     `json:"approvedBy"`
	RunID      int64        `json:"runId,omitempty"`
	URL        string       `json:"url,omitempty"`
}

// PullChanges is Changes, with counts of the resources that are imported into the state or removed from it.
type PullChanges struct {
	Changes

	Import int `json:"import"`
	Forget int `json:"forget"`
}

// Event is something that has happened to a pull request.
type Event struct {
	At      time.Time `json:"at"`
	Env     string    `json:"env,omitempty"`
	Project string    `json:"member,omitempty"`
	Text    string    `json:"text"`
}

// Merge is a commit of an environment's branch.
type Merge struct {
	Commit string `json:"commit"`
	Pull   Pull   `json:"pull,omitzero"`
	Unsure bool   `json:"unsure,omitempty"`
}

// Root is a root, or another kind of step, in one environment.
type Root struct {
	Place

	Name    string   `json:"name"`
	Dir     string   `json:"dir,omitempty"`
	Needs   []string `json:"needs"`
	Status  string   `json:"status"`
	Reason  string   `json:"reason,omitempty"`
	Applied Merge    `json:"applied,omitzero"`
	Pending []Merge  `json:"pending"`
	Drift   string   `json:"drift,omitempty"`
	URL     string   `json:"url"`
	RunURL  string   `json:"runUrl,omitempty"`
}

// Problem says why the roots or rules of a repository may be incomplete or outdated.
type Problem struct {
	Repository RepositoryRef `json:"repository"`
	Message    string        `json:"message"`
}

// Roots is a page of roots.
type Roots struct {
	Page[Root]

	Problems []Problem `json:"problems"`
}

// Run is an apply.
type Run struct {
	ID int64 `json:"id"`
	Place

	Branch     string    `json:"branch,omitempty"`
	Commit     string    `json:"commit"`
	Status     string    `json:"status"`
	Verdict    string    `json:"verdict"`
	Correction bool      `json:"correction"`
	Roots      []string  `json:"roots"`
	Pulls      []Pull    `json:"pulls"`
	StartedAt  time.Time `json:"startedAt"`
	EndedAt    time.Time `json:"endedAt,omitzero"`
	URL        string    `json:"url"`
	Changed    []Changed `json:"changed"`
}

// Changed is what a run did to one root.
type Changed struct {
	Root      string           `json:"root"`
	Outcome   string           `json:"outcome"`
	Done      changelog.Counts `json:"done"`
	Possible  changelog.Counts `json:"possible"`
	Approvers []string         `json:"approvers"`
}

// RunDetail is a run with the result of each root.
type RunDetail struct {
	Run

	Message string   `json:"message,omitempty"`
	Results []Result `json:"results"`
}

// Result is what became of a root in a run.
type Result struct {
	Root    string   `json:"root"`
	Status  string   `json:"status"`
	Changes *Changes `json:"changes,omitempty"`
	Remark  string   `json:"remark,omitempty"`
	Error   string   `json:"error,omitempty"`
}

// Changes counts the resources of a plan by action.
type Changes struct {
	Create  int `json:"create"`
	Update  int `json:"update"`
	Replace int `json:"replace"`
	Delete  int `json:"delete"`
}

// GateKind says what waits at a gate.
type GateKind string

// The kinds of gates.
const (
	PullGate   GateKind = "pull"
	RunGate    GateKind = "run"
	RepairGate GateKind = "repair"
)

// Gate is a gate that waits for an approval.
type Gate struct {
	Place

	Kind    GateKind  `json:"kind"`
	Op      string    `json:"op"`
	Name    string    `json:"name"`
	Title   string    `json:"title"`
	Digest  string    `json:"digest"`
	Approve string    `json:"approve,omitempty"`
	Shut    string    `json:"shut,omitempty"`
	Changes *Changes  `json:"changes,omitempty"`
	Pulls   []Pull    `json:"pulls"`
	RunID   int64     `json:"runId,omitempty"`
	Since   time.Time `json:"since,omitzero"`
	URL     string    `json:"url,omitempty"`
}

// Drift is the latest drift check of an environment.
type Drift struct {
	Place

	Commit      string    `json:"commit,omitempty"`
	CheckedAt   time.Time `json:"checkedAt"`
	CorrectedAt time.Time `json:"correctedAt,omitzero"`
	Drifted     []string  `json:"drifted"`
	InSync      []string  `json:"inSync"`
	Error       string    `json:"error,omitempty"`
	RunID       int64     `json:"runId,omitempty"`
}

// Rule is a central rule, from the server's settings.
type Rule struct {
	Name              string   `json:"name"`
	Requires          string   `json:"requires"`
	Contact           string   `json:"contact"`
	WarnOnly          bool     `json:"warnOnly"`
	MinApprovals      int      `json:"minApprovals"`
	RequireReview     bool     `json:"requireReview"`
	ApprovalFrom      []string `json:"approvalFrom"`
	RequireSignatures bool     `json:"requireSignatures"`
	BlockMerge        bool     `json:"blockMerge"`
	Policy            bool     `json:"policy"`
	WaivedBy          []string `json:"waivedBy"`
}

// EnvRules is an environment with the central rules that select it.
type EnvRules struct {
	Repository RepositoryRef `json:"repository"`
	Env        string        `json:"env"`
	Rules      []Rule        `json:"rules"`
	Stopped    string        `json:"stopped,omitempty"`
}

// Rules is a page of the environments that central rules select.
type Rules struct {
	Page[EnvRules]

	Problems []Problem `json:"problems"`
}

// Error is the body of every response that is not a success.
type Error struct {
	Code      string `json:"code"`
	Message   string `json:"message"`
	Parameter string `json:"parameter,omitempty"`
}

func (e *Error) Error() string { return e.Message }

// BadParameter is the error of a request that must be changed.
func BadParameter(name, problem string) *Error {
	return &Error{Code: "bad-parameter", Message: name + ": " + problem, Parameter: name}
}
