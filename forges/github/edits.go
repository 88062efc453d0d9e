package github

import (
	"context"
	"fmt"
	"slices"
)

// editsQuery asks when comments were last edited. REST says nothing of it for
// a review, and for a comment edited within the second it was made.
const editsQuery = `query($ids: [ID!]!) { nodes(ids: $ids) { id ... on Comment { lastEditedAt } } }`

// maxNodes is GraphQL's own bound on ids in one query.
const maxNodes = 100

// edited reports, by node ID, which comments were edited. A comment that cannot be read is an error, so that an edited
// one never passes for unedited.
func (c *Conn) edited(ctx context.Context, raw []rawComment) (map[string]bool, error) {
	edited := map[string]bool{}
	for chunk := range slices.Chunk(raw, maxNodes) {
		ids := make([]string, len(chunk))
		for i, r := range chunk {
			ids[i] = r.NodeID
		}
		if err := c.editedChunk(ctx, ids, edited); err != nil {
			return nil, err
		}
	}
	return edited, nil
}

func (c *Conn) editedChunk(ctx context.Context, ids []string, edited map[string]bool) error {
	const what = "reading when comments were edited"
	data, err := graphql[struct {
		Nodes []*struct {
			ID           string  `json:"id"`
			LastEditedAt *string `json:"lastEditedAt"`
		} `json:"nodes"`
	}](ctx, c, what, pullsRead, editsQuery, map[string]any{"ids": ids})
	if err != nil {
		return err
	}
	known := map[string]bool{}
	for _, n := range data.Nodes {
		if n != nil {
			known[n.ID] = true
			edited[n.ID] = n.LastEditedAt != nil
		}
	}
	for _, id := range ids {
		if !known[id] {
			return fmt.Errorf("%s: GitHub does not show %s", what, id)
		}
	}
	return nil
}
