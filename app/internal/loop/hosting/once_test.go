package hosting

import (
	"context"
	"errors"
	"testing"

	"github.com/chant-bot/chant/app/internal/repository"
	"github.com/chant-bot/chant/comments/note"
	"github.com/chant-bot/chant/engine"
	"github.com/chant-bot/chant/forges"
)

// noteForge stores comments. With losing, the response to the first is lost.
type noteForge struct {
	forges.Forge
	on     map[int][]string
	losing bool
}

func (f *noteForge) FindNote(_ context.Context, _ engine.Repo, number int, _ string) (forges.Note, error) {
	if len(f.on[number]) == 0 {
		return forges.Note{}, forges.ErrNotFound
	}
	return forges.Note{ID: 1, Body: f.on[number][0]}, nil
}

func (f *noteForge) CreateNote(_ context.Context, _ engine.Repo, number int, body string) (forges.Note, error) {
	f.on[number] = append(f.on[number], body)
	if f.losing {
		f.losing = false
		return forges.Note{}, errors.New("502")
	}
	return forges.Note{ID: 1, Body: body}, nil
}

// interleaved runs meanwhile between the read of a post and its claim.
type interleaved struct {
	memoryPosts
	meanwhile func()
}

func (b *interleaved) ClaimPost(ctx context.Context, repo engine.Repo, target string, p Post) (bool, error) {
	if do := b.meanwhile; do != nil {
		b.meanwhile = nil
		do()
	}
	return b.memoryPosts.ClaimPost(ctx, repo, target, p)
}

func TestTwoPullRequestsCallOnceBetweenThem(t *testing.T) {
	t.Parallel()
	for name, losing := range map[string]bool{"answered": false, "the answer lost": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &noteForge{on: map[int][]string{}, losing: losing}
			client := &repository.Client{Forge: forge}
			posts := &interleaved{memoryPosts: memoryPosts{}}
			p := &Poster{Posts: posts}
			say := func(number int) error { return p.Once(t.Context(), client, number, "<!-- m -->", "act now") }
			posts.meanwhile = func() {
				if err := say(2); (err != nil) != losing {
					t.Error(err)
				}
			}
			for _, number := range []int{1, 1, 2, 1} {
				if err := say(number); err != nil {
					t.Error(err)
				}
			}
			if len(forge.on[1]) != 0 || len(forge.on[2]) != 1 {
				t.Errorf("posted %q on the first, %q on the second", forge.on[1], forge.on[2])
			}
		})
	}
}

type memoryPosts map[string]Post

func (k memoryPosts) Post(_ context.Context, _ engine.Repo, target string) (Post, bool, error) {
	p, found := k[target]
	return p, found, nil
}

func (k memoryPosts) SavePost(_ context.Context, _ engine.Repo, target string, p Post) error {
	k[target] = p
	return nil
}

func (k memoryPosts) ClaimPost(_ context.Context, _ engine.Repo, target string, p Post) (bool, error) {
	if _, found := k[target]; found {
		return false, nil
	}
	k[target] = p
	return true, nil
}

type countingForge struct {
	noteForge
	times int
}

func (f *countingForge) FindNote(ctx context.Context, repo engine.Repo, number int, marker string) (forges.Note, error) {
	f.times++
	return f.noteForge.FindNote(ctx, repo, number, marker)
}

func TestAnAbsentNoteIsNotSearchedAgain(t *testing.T) {
	t.Parallel()
	const marker = "<!-- m -->"
	for name, tt := range map[string]struct {
		posted memoryPosts
		bare   bool
		want   int
	}{
		"nobody wrote it":      {memoryPosts{}, true, 0},
		"nobody orderForge":    {memoryPosts{}, false, 1},
		"we began to write it": {memoryPosts{noteTarget(3, marker): Post{Hash: unanswered + "x"}}, true, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			forge := &countingForge{noteForge: noteForge{on: map[int][]string{}}}
			client := &repository.Client{Forge: forge, Bare: map[string]bool{marker: tt.bare}}
			if err := (&Poster{Posts: tt.posted}).Note(t.Context(), client, 3, marker, note.Input{Marker: marker}); err != nil {
				t.Fatal(err)
			}
			if forge.times != tt.want || len(forge.on[3]) != 1 {
				t.Errorf("looked %d times and wrote %d, want %d and one", forge.times, len(forge.on[3]), tt.want)
			}
		})
	}
}
