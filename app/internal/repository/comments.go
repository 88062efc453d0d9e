package repository

import (
	"time"

	"github.com/chant-bot/chant/forges"
)

// CommentMarker starts every comment that chant writes.
const CommentMarker = "<!-- chant-"

// ByMachine reports whether a bot or an app wrote a comment. Its commands never run.
func ByMachine(c forges.Comment) bool { return c.Author.Bot || c.ViaApp }

// CommentTime returns when a comment was written, at the forge's resolution of one second.
func CommentTime(c forges.Comment) time.Time { return c.CreatedAt.UTC().Truncate(time.Second) }
