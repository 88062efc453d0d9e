package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"github.com/chant-bot/chant/app/cli"
)

type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Run implements the command.
func (c *completionCmd) Run(h *cli.Host) error { return cli.PrintCompletion(h, c.Shell) }

// completeCmd is what the completion scripts call.
type completeCmd struct {
	Words []string `arg:"" optional:"" help:"The words after chant, up to the cursor."`
}

// Run prints one candidate per line, with its description after a tab. Without any, the shell completes file names.
func (c *completeCmd) Run(h *cli.Host, line *kong.Context) error {
	if len(c.Words) == 0 {
		return nil
	}
	typed, current := c.Words[:len(c.Words)-1], c.Words[len(c.Words)-1]
	for _, candidate := range candidates(line.Model.Node, typed, strings.HasPrefix(current, "-")) {
		if strings.HasPrefix(candidate, current) {
			if _, err := fmt.Fprintln(h.Stdout, candidate); err != nil {
				return err
			}
		}
	}
	return nil
}

// candidates lists what may follow the typed words: flags, or else commands and values.
func candidates(node *kong.Node, typed []string, wantFlag bool) []string {
	var pending *kong.Flag // the flag whose value comes next
	arguments := 0
	for _, word := range typed {
		child := slices.IndexFunc(node.Children, func(c *kong.Node) bool { return c.Name == word })
		switch {
		case word == "=": // bash splits --flag=value into three words
		case pending != nil:
			pending = nil
		case strings.HasPrefix(word, "-"):
			pending = flagWithValue(node, word)
		case child >= 0:
			node = node.Children[child]
		default:
			arguments++
		}
	}
	switch {
	case pending != nil:
		return values(pending.Value)
	case wantFlag:
		return flagNames(node)
	case arguments < len(node.Positional):
		return values(node.Positional[arguments])
	}
	var names []string
	for _, child := range node.Children {
		if !child.Hidden && arguments == 0 {
			names = append(names, child.Name+"\t"+child.Help)
		}
	}
	return names
}

// flagsOf includes the flags of the default subcommand, which may be given without its name.
func flagsOf(node *kong.Node) []*kong.Flag {
	if node.DefaultCmd != nil {
		node = node.DefaultCmd
	}
	return slices.Concat(node.AllFlags(true)...)
}

func flagNames(node *kong.Node) []string {
	var names []string
	for _, f := range flagsOf(node) {
		names = append(names, "--"+f.Name+"\t"+f.Help)
	}
	return names
}

func flagWithValue(node *kong.Node, word string) *kong.Flag {
	for _, f := range flagsOf(node) {
		if !f.IsBool() && (word == "--"+f.Name || word == "-"+string(f.Short)) {
			return f
		}
	}
	return nil
}

func values(v *kong.Value) []string {
	return slices.DeleteFunc(v.EnumSlice(), func(s string) bool { return s == "" })
}
