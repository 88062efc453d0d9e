package forgetest

import (
	"regexp"
	"strconv"
	"strings"
)

// PublishEmail links an address to the account and shows it on its profile. GitLab and Forgejo
// find an account by no other address.
func (u *User) PublishEmail(address string) {
	u.f.mu.Lock()
	defer u.f.mu.Unlock()
	u.f.emails[lower(address)], u.publicEmail = u, address
}

// searchUsers matches parts of logins and of public addresses.
func (f *Forge) searchUsers(text string) []*User {
	var found []*User
	for _, login := range sortedKeys(f.accounts) {
		if u := f.accounts[login]; u.Type != typeOrg && strings.Contains(lower(login, u.publicEmail), lower(text)) {
			found = append(found, u)
		}
	}
	return found
}

func (c *call) commitIn(r *Repo, sha string) (commitInfo, bool) {
	if r == nil || !c.sees(r) || !r.hasCommit(c.r.Context(), sha) {
		return commitInfo{}, false
	}
	commits, err := r.readCommits(c.r.Context(), []string{sha})
	if err != nil {
		return commitInfo{}, false
	}
	return commits[0], true
}

// accountOf renders the account of an address as {field: login}, or null.
func (f *Forge) accountOf(email, field string) object {
	if u := f.emails[lower(email)]; u != nil && !u.gone {
		return object{field: u.Login}
	}
	return nil
}

var coAuthorTrailer = regexp.MustCompile(`(?im)^co-authored-by: .*<(.+)>$`)

// commitAuthors reads trailers from the last paragraph only, as git does.
func (d github) commitAuthors(c *call, r *Repo, sha string) object {
	commit, ok := c.commitIn(r, sha)
	if !ok {
		return nil
	}
	who := func(email string) object { return object{"email": email, "user": d.accountOf(email, "login")} }
	nodes := []object{who(commit.author.Email)}
	for _, m := range coAuthorTrailer.FindAllStringSubmatch(commit.message[strings.LastIndex(commit.message, "\n\n")+1:], -1) {
		nodes = append(nodes, who(m[1]))
	}
	return object{"message": commit.message, "committer": who(commit.committer.Email), "authors": object{"nodes": nodes}}
}

func (d gitlab) lastCommit(c *call, path, sha string) object {
	commit, ok := c.commitIn(d.names[lower(path)], sha)
	if !ok {
		return nil
	}
	last := object{"sha": sha, "author": d.accountOf(commit.author.Email, "username")}
	return object{"repository": object{"tree": object{"lastCommit": last}}}
}

func (d gitlab) singleCommit(c *call) (int, any, *APIError) {
	commit, ok := c.commitIn(c.repo, c.params["sha"])
	if !ok {
		return 0, nil, notFoundAs("Commit")
	}
	return 200, object{
		"id": commit.sha, "parent_ids": commit.parents, "message": commit.message,
		"author_email": commit.author.Email, "committer_email": commit.committer.Email,
	}, nil
}

func (d forgejo) singleCommit(c *call) (int, any, *APIError) {
	commit, ok := c.commitIn(c.repo, c.params["sha"])
	if !ok {
		return 0, nil, notFound()
	}
	return 200, d.renderCommit(c.repo, commit), nil
}

func (d forgejo) userSearch(c *call) (int, any, *APIError) {
	query := c.r.URL.Query()
	found := d.searchUsers(query.Get("q"))
	if id, err := strconv.ParseInt(query.Get("uid"), 10, 64); err == nil {
		found = nil
		if u := d.accountWithID(id); u != nil {
			found = []*User{u}
		}
	}
	return 200, object{"ok": true, "data": eachOf(c, found, d.renderUser)}, nil
}
