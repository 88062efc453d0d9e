package forgetest

import (
	"encoding/json"
	"net/http"
	"slices"
)

// repoHook is a webhook that was made through the API. It gets every event of its repository.
type repoHook struct {
	*hook

	fields object // as the API shows them
}

// repoSettings is what administrators set on a repository.
type repoSettings struct {
	hooks       []*repoHook
	protections map[string][]object // by the API's name for the list

	dispatchCancels bool
}

// EditWebhooks sets a field of each of the repository's webhooks, by its API name.
func (r *Repo) EditWebhooks(field string, value any) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	for _, h := range r.settings.hooks {
		h.fields[field] = value
	}
}

// WebhookURLs lists the repository's webhooks.
func (r *Repo) WebhookURLs() (urls []string) {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	for _, h := range r.settings.hooks {
		urls = append(urls, h.url)
	}
	return urls
}

// Protect replaces a list of protection rules, such as "rulesets" or "protected_tags", with a JSON
// array in the API's form. Only SetPushRules and rulesets with a bypass list reject pushes.
func (r *Repo) Protect(list, rules string) error {
	r.f.mu.Lock()
	defer r.f.mu.Unlock()
	var parsed []object
	if r.settings.protections == nil {
		r.settings.protections = map[string][]object{}
	}
	err := json.Unmarshal([]byte(rules), &parsed)
	r.settings.protections[list] = parsed
	return err
}

func protectionRoute(list, needs string) route {
	return route{method: "GET", path: "/" + list, repo: true, needs: needs, handle: func(c *call) (int, any, *APIError) {
		return 200, eachOf(c, c.repo.settings.protections[list], func(rule object) object { return rule }), nil
	}}
}

// protectRoute adds a rule. GitLab takes each of levels as a number, by default Maintainer, and shows it as a list.
func protectRoute(list, needs string, levels ...string) route {
	return route{method: "POST", path: "/" + list, repo: true, needs: needs, handle: func(c *call) (int, any, *APIError) {
		rule := object{}
		if err := c.decode(&rule); err != nil {
			return 0, nil, err
		}
		for _, name := range levels {
			level, given := rule[name].(float64)
			if !given {
				level = 40
			}
			who := map[float64]string{0: "No one", 30: "Developers + Maintainers", 40: "Maintainers"}[level]
			rule[name+"s"] = []object{{"access_level": level, "access_level_description": who}}
			delete(rule, name)
		}
		if c.repo.settings.protections == nil {
			c.repo.settings.protections = map[string][]object{}
		}
		c.repo.settings.protections[list] = append(c.repo.settings.protections[list], rule)
		return 201, rule, nil
	}}
}

// hookRoutes list, create and delete webhooks. create returns the fields to show, the URL and the secret.
func hookRoutes(needs string, create func(*call) (fields object, url, secret string, err *APIError)) []route {
	return []route{
		{method: "GET", path: "/hooks", repo: true, needs: needs, handle: func(c *call) (int, any, *APIError) {
			return 200, eachOf(c, c.repo.settings.hooks, func(h *repoHook) object { return h.fields }), nil
		}},
		{method: "POST", path: "/hooks", repo: true, needs: needs, handle: func(c *call) (int, any, *APIError) {
			fields, url, secret, err := create(c)
			if err != nil {
				return 0, nil, err
			}
			h := &repoHook{&hook{id: c.f.nextID(), url: url, secret: secret}, fields}
			fields["id"] = h.id
			c.repo.settings.hooks = append(c.repo.settings.hooks, h)
			return 201, fields, nil
		}},
		{method: "DELETE", path: "/hooks/{id}", repo: true, needs: needs, handle: func(c *call) (int, any, *APIError) {
			c.repo.settings.hooks = slices.DeleteFunc(c.repo.settings.hooks, func(h *repoHook) bool { return h.id == c.id("id") })
			return http.StatusNoContent, nil, nil
		}},
	}
}

func (f *Forge) publishToRepoHooks(r *Repo, m message) {
	if r == nil || m.appsOnly {
		return
	}
	for _, h := range r.settings.hooks {
		if h.fields["active"] != false && h.fields["alert_status"] != "disabled" {
			f.send(h.hook, m, nil, r)
		}
	}
}

func (d forgejo) setupRoutes() []route {
	const admin = "repository:admin"
	return append(hookRoutes(admin, d.createHook),
		protectionRoute("branch_protections", admin), protectionRoute("tag_protections", admin),
		protectRoute("branch_protections", admin), protectRoute("tag_protections", admin),
		// Only the checks of scope and role are modelled.
		route{method: "PATCH", path: "/hooks/0", repo: true, needs: admin, handle: func(*call) (int, any, *APIError) { return 0, nil, notFound() }},
		route{method: "POST", path: "/user/applications/oauth2", needs: "user", handle: func(*call) (int, any, *APIError) {
			return 201, object{"id": d.nextID(), "client_id": newGUID(), "client_secret": "gto_" + randomText(32)}, nil
		}},
	)
}

// createHook drops unknown events without an error. Forgejo lists the review event by its outcomes.
func (d forgejo) createHook(c *call) (fields object, url, secret string, err *APIError) {
	var ask struct {
		Active       bool              `json:"active"`
		Events       []string          `json:"events"`
		BranchFilter string            `json:"branch_filter"`
		Config       map[string]string `json:"config"`
	}
	if err := c.decode(&ask); err != nil {
		return nil, "", "", err
	}
	var events []string
	for _, event := range ask.Events {
		switch event {
		case "push", "create", "delete", "issue_comment", "pull_request", "pull_request_sync", "pull_request_comment":
			events = append(events, event)
		case "pull_request_review":
			if d.family.statusEvent {
				events = append(events, event)
			} else {
				events = append(events, event+"_approved", event+"_rejected", event+"_comment")
			}
		case "status", "workflow_run":
			if d.family.statusEvent {
				events = append(events, event)
			}
		}
	}
	config := object{"url": ask.Config["url"], "content_type": ask.Config["content_type"]}
	return object{"type": "gitea", "active": ask.Active, "events": events, "branch_filter": ask.BranchFilter, "config": config}, ask.Config["url"], ask.Config["secret"], nil
}

func (d gitlab) setupRoutes() []route {
	return append(hookRoutes("maintain", d.createHook),
		protectionRoute("protected_branches", "write"), protectionRoute("protected_tags", "maintain"), protectionRoute("approval_rules", ""),
		protectRoute("protected_branches", "maintain", "push_access_level", "merge_access_level"),
		protectRoute("protected_tags", "maintain", "create_access_level"),
		route{method: "GET", path: "/personal_access_tokens/self", handle: func(c *call) (int, any, *APIError) {
			scopes := []string{"api"}
			if c.grant.permissions != nil {
				scopes = sortedKeys(c.grant.permissions)
			}
			return 200, object{"id": 1, "active": true, "scopes": scopes, "expires_at": d.now().AddDate(1, 0, 0).Format("2006-01-02")}, nil
		}},
		route{method: "DELETE", path: "/repository/tags/{tag}", repo: true, needs: "maintain", unlocked: true, handle: func(c *call) (int, any, *APIError) {
			if err := c.repo.DeleteTags(c.grant.user, c.params["tag"]); err != nil {
				return 0, nil, fault500(err)
			}
			return http.StatusNoContent, nil, nil
		}},
	)
}

func (d gitlab) createHook(c *call) (fields object, url, secret string, err *APIError) {
	fields = object{"alert_status": "executable", "push_events": true}
	if err := c.decode(&fields); err != nil {
		return nil, "", "", err
	}
	url, _ = fields["url"].(string)
	secret, _ = fields["token"].(string)
	delete(fields, "token")
	if url == "" || !webAddress(url) {
		return nil, "", "", unprocessable("Invalid url given")
	}
	return fields, url, secret, nil
}
