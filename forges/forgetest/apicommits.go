package forgetest

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// treeWith writes a tree that has the files on top of a base.
func (r *Repo) treeWith(ctx context.Context, base string, files map[string]string) (string, error) {
	dir, err := os.MkdirTemp(r.dir, "index-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(dir)
	var entries bytes.Buffer
	for _, path := range sortedKeys(files) {
		blob, err := r.f.git(ctx, r.dir, strings.NewReader(files[path]), "hash-object", "-w", "--stdin")
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&entries, "100644 %s\t%s\n", strings.TrimSpace(blob), path)
	}
	env := []string{"GIT_INDEX_FILE=" + filepath.Join(dir, "index")}
	if _, err := r.f.gitEnv(ctx, r.dir, nil, env, "read-tree", base); err != nil {
		return "", err
	}
	if _, err := r.f.gitEnv(ctx, r.dir, &entries, env, "update-index", "--index-info"); err != nil {
		return "", err
	}
	tree, err := r.f.gitEnv(ctx, r.dir, nil, env, "write-tree")
	return strings.TrimSpace(tree), err
}

func (d github) createTree(c *call) (int, any, *APIError) {
	var ask struct {
		Base string `json:"base_tree"`
		Tree []struct{ Path, Content string }
	}
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	if tree, err := c.repo.resolve(c.r.Context(), ask.Base+"^{tree}"); err != nil || tree != ask.Base {
		return 0, nil, unprocessable("base_tree is not a valid tree oid")
	}
	files := map[string]string{}
	for _, entry := range ask.Tree {
		files[entry.Path] = entry.Content
	}
	tree, err := c.repo.treeWith(c.r.Context(), ask.Base, files)
	if err != nil {
		return 0, nil, fault500(err)
	}
	return http.StatusCreated, object{"sha": tree, "url": d.apiURL(c.repo, "/git/trees/"+tree), "truncated": false, "tree": []object{}}, nil
}

// createCommit has GitHub's own committer, who signs, only for an app that names no person.
func (d github) createCommit(c *call) (int, any, *APIError) {
	var ask struct {
		Message, Tree string
		Parents       []string
		Author        *Person
	}
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	author := c.grant.user.Person()
	if ask.Author != nil {
		author = *ask.Author
	}
	committer := author
	if ask.Author == nil && c.grant.installation != nil {
		committer = c.f.presser(c.grant.user)
	}
	sha, err := c.repo.commitTree(c.r.Context(), ask.Tree, ask.Parents, author, committer, c.f.now(), ask.Message)
	if err != nil {
		return 0, nil, unprocessable("Tree SHA does not exist")
	}
	return http.StatusCreated, object{"sha": sha, "url": d.apiURL(c.repo, "/git/commits/"+sha), "message": ask.Message}, nil
}

// gitlabCommit is a request for a commit on a new branch.
type gitlabCommit struct {
	Branch  string
	Start   string `json:"start_sha"`
	Message string `json:"commit_message"`
	Actions []struct {
		Action, Content string
		Path            string `json:"file_path"`
	}
}

func (gitlab) createCommit(c *call) (int, any, *APIError) {
	var ask gitlabCommit
	if err := c.decode(&ask); err != nil {
		return 0, nil, err
	}
	var sha string
	err := c.repo.changingRefs(c, func() (err error) {
		sha, err = ask.write(c.r.Context(), c.repo, c.grant.user.Person())
		return err
	}, func() {})
	if err != nil {
		return 0, nil, fault500(err)
	}
	return http.StatusCreated, object{"id": sha, "message": ask.Message}, nil
}

func (ask gitlabCommit) write(ctx context.Context, r *Repo, by Person) (string, error) {
	refuse := func(message string) error { return &APIError{Status: http.StatusBadRequest, Message: message} }
	if _, exists := r.refs["refs/heads/"+ask.Branch]; exists {
		return "", refuse("A branch called '" + ask.Branch + "' already exists. Switch to that branch in order to make changes")
	}
	files := map[string]string{}
	for _, a := range ask.Actions {
		switch _, missing := r.resolve(ctx, ask.Start+":"+a.Path); {
		case a.Action == "create" && missing == nil:
			return "", refuse("A file with this name already exists")
		case a.Action == "update" && missing != nil:
			return "", refuse("A file with this name doesn't exist")
		}
		files[a.Path] = a.Content
	}
	tree, err := r.treeWith(ctx, ask.Start, files)
	if err != nil {
		return "", err
	}
	sha, err := r.commitTree(ctx, tree, []string{ask.Start}, by, by, r.f.now(), ask.Message)
	if err != nil {
		return "", err
	}
	return sha, r.updateRef(ctx, "refs/heads/"+ask.Branch, sha)
}
