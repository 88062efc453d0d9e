package scaffold

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

// shape is a root written as a rule, with a placeholder for each part of its path.
type shape struct {
	rule   ruleEntry
	values map[string]string // by placeholder, with its braces
}

const (
	envPart   = "{env}"
	labelPart = "{name}"
)

// replaceWord replaces the last place where a word stands between separators.
func replaceWord(text, word, by string) string {
	const separators = "-_./"
	for at := len(text) - len(word); at >= 0 && word != ""; at-- {
		rest, found := strings.CutPrefix(text[at:], word)
		if found && (at == 0 || strings.Contains(separators, text[at-1:at])) && (rest == "" || strings.Contains(separators, rest[:1])) {
			return text[:at] + by + rest
		}
	}
	return text
}

// withoutWord also drops the separator beside the word.
func withoutWord(text, word string) string {
	if replaceWord(text, word, "") == text {
		return text
	}
	return strings.Trim(strings.NewReplacer("-\x00-", "-", "_\x00_", "_", "\x00", "").Replace(replaceWord(text, word, "\x00")), "-_.")
}

// anchor returns the path that distinguishes a root from others: the var or backend file that gives its label, or else
// its directory.
func (r *Root) anchor() string {
	if r.labelFile != "" {
		return path.Join(r.Dir, r.labelFile)
	}
	return r.Dir
}

func (rp *ruleProposer) shapeOf(r *Root) shape {
	sh := shape{values: map[string]string{envPart: r.namedEnv, labelPart: withoutWord(r.label, r.namedEnv)}}
	dirs, inStack := splitAtStack(r)
	var parts []string
	for i, name := range dirs {
		part, rest := fmt.Sprintf("{%d}", i), withoutWord(name, r.namedEnv)
		switch {
		case inStack && i == len(dirs)-1:
			sh.values[part] = name
			parts = append(parts, part)
		case container.MatchString(name) && (i < len(dirs)-1 || name == ".") || isEnvParent(name):
			parts = append(parts, name)
		case strings.Contains(name, rest):
			sh.values[part], parts = rest, append(parts, replaceWord(replaceWord(name, rest, part), r.namedEnv, envPart))
		default:
			sh.values[part], parts = name, append(parts, part)
		}
	}
	words := func(text string) string {
		return replaceWord(replaceWord(text, sh.values[labelPart], labelPart), r.namedEnv, envPart)
	}
	// A file outside the directory starts at the top, so that the directory's depth does not matter.
	file := func(rel string) string {
		up := strings.Count(rel, "../")
		if up == 0 {
			return words(rel)
		}
		rest := replaceWord(words(rel[3*up:]), dirs[len(dirs)-1], parts[len(parts)-1])
		return "/" + path.Join(path.Join(parts[:len(parts)-up]...), rest)
	}
	dir := path.Join(parts...)
	sh.rule = ruleEntry{Match: dir, Env: replaceWord(rp.existing.envField(r), r.namedEnv, envPart), Workspace: words(r.Workspace), Binary: r.Binary}
	for _, name := range r.VarFiles {
		sh.rule.VarFiles = append(sh.rule.VarFiles, file(name))
	}
	for _, name := range r.BackendFiles {
		sh.rule.BackendFiles = append(sh.rule.BackendFiles, file(name))
	}
	if r.labelFile != "" {
		own, outside := strings.CutPrefix(file(r.labelFile), "/")
		sh.rule.Match = own
		if !outside {
			sh.rule.Match = path.Join(dir, own)
		}
		if path.Dir(sh.rule.Match) != dir {
			sh.rule.Dir = dir
		}
	}
	sh.rule.Name = sh.nameTemplate(r, parts)
	// A rule can use only the placeholders in its pattern, so put the values of the others back.
	return sh.withLiterals(func(part string) bool { return !strings.Contains(sh.rule.Match, part) })
}

// nameTemplate is shortName with placeholders.
func (sh shape) nameTemplate(r *Root, parts []string) string {
	var words []string
	if r.namedEnv != "" {
		words = append(words, envPart)
	}
	for _, part := range parts {
		if strings.Contains(part, "{") && !container.MatchString(sh.values[part]) {
			words = append(words, withoutWord(part, envPart))
		}
	}
	if sh.values[labelPart] != "" {
		words = append(words, labelPart)
	}
	return strings.Join(slices.DeleteFunc(words, func(word string) bool { return word == "" }), "-")
}

// withLiterals puts the values of some placeholders in their place.
func (sh shape) withLiterals(literal func(part string) bool) shape {
	var pairs []string
	sh.values = maps.Clone(sh.values)
	for part, value := range sh.values {
		if literal(part) {
			pairs = append(pairs, part, value)
			delete(sh.values, part)
		}
	}
	sh.rule = sh.rule.replace(strings.NewReplacer(pairs...))
	return sh
}

func (rule ruleEntry) replace(r *strings.Replacer) ruleEntry {
	rule.VarFiles, rule.BackendFiles = slices.Clone(rule.VarFiles), slices.Clone(rule.BackendFiles)
	for _, text := range []*string{&rule.Match, &rule.Name, &rule.Env, &rule.Dir, &rule.Workspace} {
		*text = r.Replace(*text)
	}
	for _, files := range [][]string{rule.VarFiles, rule.BackendFiles} {
		for i := range files {
			files[i] = r.Replace(files[i])
		}
	}
	return rule
}

// candidate is a rule, with the names to try for its roots.
type candidate struct {
	rule  ruleEntry
	names []string
}

var (
	placeholder   = regexp.MustCompile(`\{\w+\}`)
	notInTemplate = regexp.MustCompile(`[^a-z0-9{}]+`)
)

// literals counts the characters of the rule's pattern outside placeholders. A narrower pattern has more.
func (c candidate) literals() int { return len(placeholder.ReplaceAllString(c.rule.Match, "")) }

// generalize keeps the placeholders in which roots of one shape differ, and those that a new root is likely to change.
func generalize(shapes []shape) candidate {
	first := shapes[0]
	sh := first.withLiterals(func(part string) bool {
		differs := slices.ContainsFunc(shapes, func(other shape) bool { return other.values[part] != first.values[part] })
		before, _, _ := strings.Cut(first.rule.Match, "/"+part)
		isLast := strings.Contains(path.Base(first.rule.Match), part) && (part != envPart || len(shapes) > 1 && path.Base(first.rule.Match) == part)
		return !differs && !isLast && (part != envPart || !isEnvParent(path.Base(before)))
	})
	var pairs []string
	used := map[string]int{}
	parts := slices.DeleteFunc(placeholder.FindAllString(sh.rule.Match, -1), func(part string) bool { return part == envPart || part == labelPart })
	for i, part := range parts {
		name := "group"
		if regionName.MatchString(first.values[part]) {
			name = "region"
		} else if i == len(parts)-1 {
			name = "app"
		}
		if used[name]++; used[name] > 1 {
			name += fmt.Sprint(used[name])
		}
		pairs = append(pairs, part, "{"+name+"}")
	}
	rule := sh.rule.replace(strings.NewReplacer(pairs...))
	whole := strings.Trim(rule.Env+"-"+strings.ReplaceAll(strings.TrimSuffix(rule.Match, path.Ext(rule.Match)), "/", "-"), "-")
	tidy := func(name string) string {
		return strings.Trim(notInTemplate.ReplaceAllString(strings.ToLower(name), "-"), "-")
	}
	rule.Match = anyDepthInStack(rule.Match)
	return candidate{rule, []string{tidy(cmp.Or(rule.Name, whole)), tidy(whole)}}
}
