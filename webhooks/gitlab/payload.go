package gitlab

import (
	"cmp"
	"slices"
	"strings"

	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/webhooks/internal/decode"
)

// payload has every field that chant reads of any event. Those that an event lacks stay zero. Its commits, texts and
// states are only hints about what to read from the forge.
type payload struct {
	Kind, Ref, Before, After string
	Pipeline                 bool // true for a pipeline event; set before decoding

	ProjectID  int64
	Project    project
	Repository string // address to clone it over ssh
	UserID     int64
	UserName   string
	Attributes attributes
	Change     int // iid of the merge request a note is on
	JobSHA     string
	JobStatus  string

	// What an update changed, whatever the old value was.
	TargetChanged, TitleChanged, DraftChanged, WIPChanged decode.Present
	Reviewers                                             reviewerChange
}

// reviewerChange has the reviewers before and after an update.
type reviewerChange struct {
	Previous []reviewer `json:"previous"`
	Current  []reviewer `json:"current"`
}

type reviewer struct {
	State string `json:"state"`
}

// requestsChanges reports whether a request for changes may have begun or ended.
func (c reviewerChange) requestsChanges() bool {
	return slices.Contains(slices.Concat(c.Previous, c.Current), reviewer{"requested_changes"})
}

type project struct {
	ID   int64
	Path string // with its namespace
}

// attributes are those of the object that the event is about.
type attributes struct {
	ID, AuthorID, SourceProject, TargetProject int64

	IID                              int
	Action, OldRev, CommitID, Target string
	Ref, SHA, Status, LastCommit     string
	Source                           string // of a pipeline
	State, Note                      string
	Internal, System, Tag            bool
}

// member returns where to decode a top-level JSON member of the body, or nil to skip it.
func (p *payload) member(name string) any {
	switch name {
	case "ref":
		return &p.Ref
	case "before":
		return &p.Before
	case "after":
		return &p.After
	case "sha":
		return &p.JobSHA
	case "build_status":
		return &p.JobStatus
	case "object_attributes":
		a := &p.Attributes
		wanted := decode.Wanted{
			"id": &a.ID, "iid": &a.IID, "action": &a.Action, "author_id": &a.AuthorID,
			"oldrev": &a.OldRev, "source_project_id": &a.SourceProject, "target_project_id": &a.TargetProject,
			"last_commit":   decode.Wanted{"id": &a.LastCommit},
			"noteable_type": &a.Target, "commit_id": &a.CommitID, "internal": &a.Internal, "system": &a.System, //nolint:misspell // GitLab's word
			"ref": &a.Ref, "sha": &a.SHA, "status": &a.Status, "state": &a.State, "note": &a.Note,
		}
		if p.Pipeline { // the source of a merge request is an object
			wanted["source"], wanted["tag"] = &a.Source, &a.Tag
		}
		return wanted
	case "merge_request":
		return decode.Wanted{"iid": &p.Change}
	case "changes":
		return decode.Wanted{
			"target_branch": &p.TargetChanged, "title": &p.TitleChanged,
			"draft": &p.DraftChanged, "work_in_progress": &p.WIPChanged, "reviewers": &p.Reviewers,
		}
	}
	return p.place(name)
}

// place is like member, for an event that chant does not use. It decodes only the kind, the project and the user, because
// other members may have any type.
func (p *payload) place(name string) any {
	switch name {
	case "object_kind":
		return &p.Kind
	case "project_id":
		return &p.ProjectID
	case "project":
		return decode.Wanted{"id": &p.Project.ID, "path_with_namespace": &p.Project.Path}
	case "repository":
		return decode.Wanted{"git_ssh_url": &p.Repository}
	case "user":
		return decode.Wanted{"id": &p.UserID, "username": &p.UserName}
	case "user_id":
		return &p.UserID
	case "user_username":
		return &p.UserName
	}
	return nil
}

// repo is the project, the zero value for an event of none. Not every version
// and event puts its id and its path in the same place.
func (p *payload) repo(instance engine.Instance) engine.Repo {
	path := cmp.Or(p.Project.Path, clonedFrom(p.Repository))
	slash := strings.LastIndexByte(path, '/')
	id := cmp.Or(p.Project.ID, p.ProjectID, p.Attributes.TargetProject)
	if id == 0 || slash <= 0 || slash == len(path)-1 {
		return engine.Repo{}
	}
	return engine.Repo{Instance: instance, ID: id, Owner: path[:slash], Name: path[slash+1:]}
}

// clonedFrom returns the project's path in git@host:group/project.git or ssh://git@host:22/group/project.git. Unlike web
// addresses, these never include the instance's own path prefix.
func clonedFrom(address string) string {
	if rest, ok := strings.CutPrefix(address, "ssh://"); ok {
		_, address, _ = strings.Cut(rest, "/")
	} else {
		_, address, _ = strings.Cut(address, ":")
	}
	return strings.TrimSuffix(address, ".git")
}

// moved reports whether an update changed the head, the target branch or the draft state. Any new title counts, because
// only the instance knows which titles mark a draft.
func (p *payload) moved() bool {
	return p.Attributes.OldRev != "" || bool(p.TargetChanged || p.TitleChanged || p.DraftChanged || p.WIPChanged)
}
