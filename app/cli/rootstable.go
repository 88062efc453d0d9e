package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
)

func (term printer) printRoots(r rootsResult, o RootsOptions) (err error) {
	if len(r.Errors) > 0 {
		err = &ExitError{Code: Failed}
	}
	if o.JSON {
		return cmp.Or(term.json(r), err)
	}
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 2, ' ', 0)
	_, _ = fmt.Fprintln(w, "ROOT\tENV\tDIRECTORY\tSTATE\tNOTES")
	for _, root := range r.Roots {
		_, _ = fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\n", root.Name, cmp.Or(root.Env, "(none)"), root.Dir, root.State, root.notes())
	}
	_ = w.Flush()
	for line := range strings.Lines(table.String()) {
		if len(r.Roots) > 0 {
			term.sayf("%s", strings.TrimRight(line, " \n"))
		}
	}
	term.sayf("Roots: %d", len(r.Roots))
	if len(r.Undeclared) > 0 {
		term.warnf("these directories have a backend or a unit, and are neither roots nor in terraform.exclude: %s", strings.Join(r.Undeclared, ", "))
	}
	for _, warning := range r.Warnings {
		term.warnf("%s", warning)
	}
	for _, problem := range r.Errors {
		term.progress("error: " + problem)
	}
	return err
}

func (r listedRoot) notes() string {
	var notes []string
	note := func(label string, values ...string) {
		if text := someOf(values, 5); text != "" {
			notes = append(notes, label+text)
		}
	}
	if r.Resources != nil {
		note("resources: ", strconv.Itoa(*r.Resources))
	}
	note("undeclared workspaces: ", strings.Join(r.Undeclared, ", "))
	if by := r.SelectedBy; by != nil {
		note("selected by ", by.Inputs...)
		if by.Declaration {
			note("selected by ", "its declaration")
		}
		note("depends on ", by.DependsOn...)
	}
	note("workspace ", r.Workspace)
	note("guessed: ", r.Guess...)
	note("", strings.TrimPrefix(r.Rule, "terraform."))
	return strings.Join(notes, "; ")
}
