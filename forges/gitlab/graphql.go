package gitlab

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	gogitlab "gitlab.com/gitlab-org/api/client-go/v3"
)

// graphql runs a GraphQL query. It builds the request itself, because client-go's method drops the path of an instance
// that is not at its host's root.
func graphql[T any](ctx context.Context, c *Conn, what, query string, variables map[string]any) (T, error) {
	var none T
	var answer struct {
		Data   T `json:"data"`
		Errors []struct {
			Message string `json:"message"`
		} `json:"errors"`
	}
	body := gogitlab.GraphQLQuery{Query: query, Variables: variables}
	req, err := c.client.NewRequestToURL(http.MethodPost, c.root.JoinPath("api/graphql"), body, []gogitlab.RequestOptionFunc{with(ctx)})
	if err != nil {
		return none, fmt.Errorf("%s: %w", what, err)
	}
	if _, err := c.client.Do(req, &answer); err != nil {
		return none, typed(what, needsRead, err)
	}
	if len(answer.Errors) > 0 {
		return none, fmt.Errorf("%s: %s", what, answer.Errors[0].Message)
	}
	return answer.Data, nil
}

// maxNotes keeps a query below GitLab's bound on its complexity, 250.
const maxNotes = 50

// editedNotes reports, by ID, which notes were edited. REST cannot tell: a reaction moves the update time too, and
// GraphQL's lastEditedAt falls back to that time. A note that cannot be read is an error, so that an edited one never
// passes for unedited.
func (c *Conn) editedNotes(ctx context.Context, ids []int64) (map[int64]bool, error) {
	const what = "reading when comments were edited"
	var query strings.Builder
	query.WriteString("query {")
	for _, id := range ids {
		fmt.Fprintf(&query, " n%d: note(id: \"gid://gitlab/Note/%d\") { lastEditedBy { id } }", id, id)
	}
	query.WriteString(" }")
	notes, err := graphql[map[string]*struct {
		LastEditedBy *struct{} `json:"lastEditedBy"`
	}](ctx, c, what, query.String(), nil)
	if err != nil {
		return nil, err
	}
	edited := map[int64]bool{}
	for _, id := range ids {
		note := notes[fmt.Sprintf("n%d", id)]
		if note == nil {
			return nil, fmt.Errorf("%s: GitLab does not show note %d", what, id)
		}
		edited[id] = note.LastEditedBy != nil
	}
	return edited, nil
}

const authorsQuery = `query($id: MergeRequestID!, $after: String) { mergeRequest(id: $id) {
  commits(first: 100, after: $after) { nodes { sha author { username } } pageInfo { hasNextPage endCursor } } } }`

type authorsPage struct {
	MergeRequest *struct {
		Commits struct {
			Nodes []struct {
				SHA    string `json:"sha"`
				Author *struct {
					Username string `json:"username"`
				} `json:"author"`
			} `json:"nodes"`
			PageInfo gogitlab.PageInfo `json:"pageInfo"`
		} `json:"commits"`
	} `json:"mergeRequest"`
}

// commitAuthors are the accounts behind the commits of a merge request, by sha;
// a commit whose author has none is left out. REST gives e-mails alone. The id
// is the merge request's own, not its number in the project.
func (c *Conn) commitAuthors(ctx context.Context, what string, id int64) (map[string]string, error) {
	authors, after := map[string]string{}, ""
	for range maxPages {
		variables := map[string]any{"id": fmt.Sprintf("gid://gitlab/MergeRequest/%d", id)}
		if after != "" {
			variables["after"] = after
		}
		page, err := graphql[authorsPage](ctx, c, what, authorsQuery, variables)
		if err != nil {
			return nil, err
		}
		if page.MergeRequest == nil {
			return nil, errors.New(what + ": GitLab does not show the merge request")
		}
		commits := page.MergeRequest.Commits
		for _, n := range commits.Nodes {
			if n.Author != nil && n.Author.Username != "" {
				authors[n.SHA] = n.Author.Username
			}
		}
		if !commits.PageInfo.HasNextPage {
			return authors, nil
		}
		if commits.PageInfo.EndCursor == after {
			return nil, errors.New(what + ": a page is followed by itself")
		}
		after = commits.PageInfo.EndCursor
	}
	return nil, fmt.Errorf("%s: more than %d pages", what, maxPages)
}
