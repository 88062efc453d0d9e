package scaffold

import (
	"cmp"
	"iter"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/unicode/norm"
)

// The environment of a repository that names none, and of the roots that are outside the named ones.
const (
	onlyEnv   = "prod"
	sharedEnv = "shared"
)

const maxEnvs = 100

const envWords = `(?:(?:non|pre)[-_]?prod(?:uction)?|production|prod|prd|development|develop|devel|dev|staging|stage|stg|testing|test|tst|qa|uat|sit|sandbox|sbx|integration|preview|demo|perf)\d{0,3}`

var (
	envName     = regexp.MustCompile(`(?i)^` + envWords + `$`)
	certainEnv  = regexp.MustCompile(`(?i)^(production|prod|prd|development|dev|staging|stage|stg|qa|uat)$`)
	production  = regexp.MustCompile(`^(production|prod|prd)\d{0,3}$`)
	envWord     = regexp.MustCompile(`(?i)(?:^|[-_.])(` + envWords + `)(?:[-_.]|$)`)
	envParent   = regexp.MustCompile(`(?i)^(envs?|environments?|stages|workspaces)$`)
	container   = regexp.MustCompile(`(?i)^(\.|\.terragrunt-stack|terraform|terragrunt|tf|tofu|opentofu|iac|infra|infrastructure|live|roots|stacks|components|deploy|deployments?|src)$`)
	notAlphanum = regexp.MustCompile(`[^a-z0-9]+`)
	pullEnv     = regexp.MustCompile(`^pr-\d+$`)
)

func isEnvName(s string) bool   { return envName.MatchString(s) }
func isEnvParent(s string) bool { return envParent.MatchString(s) }

// slug turns text into a valid component name of at most n bytes, or "".
func slug(s string, n int) string {
	return asciiSlug(plainLetters.Replace(accents.ReplaceAllString(strings.ToLower(norm.NFKD.String(s)), "")), n)
}

var (
	accents = regexp.MustCompile(`\p{Mn}`)
	// plainLetters spells the letters that Unicode does not decompose.
	plainLetters = strings.NewReplacer("ß", "ss", "æ", "ae", "œ", "oe", "ø", "o", "ł", "l", "đ", "d", "ð", "d", "þ", "th", "ı", "i")
)

// asciiSlug is like slug, but drops non-ASCII letters instead of respelling them. It names Terraform workspaces, where a
// new spelling would select another state.
func asciiSlug(s string, n int) string {
	s = strings.Trim(notAlphanum.ReplaceAllString(strings.ToLower(s), "-"), "-")
	return strings.TrimRight(s[:min(n, len(s))], "-")
}

// envOfLabel finds an environment's name among the words of a label, as in "app-prod".
func envOfLabel(label string) string {
	first := ""
	for m := envWord.FindStringSubmatchIndex(label); m != nil; m = envWord.FindStringSubmatchIndex(label) {
		word := slug(label[m[2]:m[3]], 40)
		if production.MatchString(word) { // production wins over earlier words, as in "dev-tools-prod"
			return word
		}
		first, label = cmp.Or(first, word), label[m[3]:]
	}
	return first
}

// family splits the environment's name out of the last part of a path. app-dev and app-prod have the same key.
func family(dir string) (key, env string) {
	return path.Join(path.Dir(dir), envWord.ReplaceAllString(path.Base(dir), "*")), envOfLabel(path.Base(dir))
}

// indexFamilies finds the directories that differ only in an environment's name, such as
// app-dev and app-prod.
func (lay *layout) indexFamilies(dirs iter.Seq[string]) {
	first := map[string]string{}
	named := map[string]bool{}
	lay.families = map[string]bool{}
	for dir := range dirs {
		for ; dir != "."; dir = path.Dir(dir) {
			if key, env := family(dir); env != "" {
				first[key] = cmp.Or(first[key], env)
				lay.families[key] = lay.families[key] || first[key] != env
				named[dir] = true
			}
		}
	}
	lay.extendFamilies(named)
}

// extendFamilies trusts the environment name in a lone directory, such as db-prod, if nearby directories name that
// environment in the same way, such as app-prod beside app-dev.
func (lay *layout) extendFamilies(named map[string]bool) {
	shown := map[string]bool{}
	for dir := range named {
		if key, _ := family(dir); lay.families[key] {
			for _, layout := range layoutsOf(dir) {
				shown[layout] = true
			}
		}
	}
	for dir := range named {
		inRoot := lay.dirs[path.Dir(dir)] != nil // such as a root's tests
		if key, _ := family(dir); !inRoot && slices.ContainsFunc(layoutsOf(dir), func(layout string) bool { return shown[layout] }) {
			lay.families[key] = true
		}
	}
}

// layoutsOf returns patterns for how a directory's path names its environment, to match against its siblings and the
// children of its parent's siblings. It generalizes only a suffix, because a prefix is often just a word, as in
// dev-tools.
func layoutsOf(dir string) []string {
	parent, name := path.Dir(dir), path.Base(dir)
	env := envOfLabel(name)
	if len(name) > len(env) && strings.HasSuffix(name, env) {
		name = "*" + name[len(name)-len(env)-1:]
	}
	if parent == "." {
		return []string{name}
	}
	return []string{path.Join(parent, name), siblingPath(parent, name)}
}

// envOfPath returns the environment that the innermost such directory names. Names like "demo"
// and "dev-tools" count only beside another environment.
func (lay *layout) envOfPath(dir string) string {
	for ; dir != "."; dir = path.Dir(dir) {
		switch key, env := family(dir); {
		case lay.families[key], certainEnv.MatchString(path.Base(dir)):
			return env
		case isEnvParent(path.Base(path.Dir(dir))):
			return cmp.Or(env, slug(path.Base(dir), 40))
		}
	}
	return ""
}

// assignEnvs infers each root's environment from its label, path or project. It leaves Env empty if none names one.
func (s *scanner) assignEnvs() {
	named := map[string]bool{}
	for _, r := range s.result.Roots {
		if r.project != nil {
			named[envOfLabel(r.project.name)] = true
		}
	}
	delete(named, "")
	envs := map[string]bool{}
	for _, r := range s.result.Roots {
		r.Env = cmp.Or(envOfLabel(r.label), s.layout.envOfPath(r.Dir))
		if r.Env == "" && r.project != nil && len(named) > 1 {
			r.Env = envOfLabel(r.project.name)
		}
		if r.Env == "" && !regionName.MatchString(r.label) && !r.tenant {
			r.Env = slug(r.label, 40)
		}
		if env := envOfLabel(strings.ReplaceAll(r.Dir, "/", ".")); r.Env == "" && production.MatchString(env) {
			r.Env, r.Guess = env, append(r.Guess, "env")
		}
		if pullEnv.MatchString(r.Env) {
			r.Env = ""
		}
		envs[r.Env] = true
	}
	for _, r := range s.result.Roots {
		if len(envs) > maxEnvs {
			r.Env, r.tenant = "", true
		}
		s.placeNearProd(r, envs)
		r.namedEnv = r.Env
		s.namesEnvs = s.namesEnvs || r.Env != ""
	}
}

// placeNearProd marks an environment whose name resembles prod as a guess, and moves a root such as prod02 into prod.
// Otherwise the root could escape prod's approvers unnoticed.
func (s *scanner) placeNearProd(r *Root, envs map[string]bool) {
	if s.existing.hasEnv(r.Env) || certainEnv.MatchString(r.Env) || !strings.HasPrefix(r.Env, "prod") && !strings.HasPrefix(r.Env, "prd") {
		return
	}
	for _, prod := range []string{"prod", "production", "prd"} {
		if !envs[prod] {
			continue
		}
		r.guess("env")
		if production.MatchString(r.Env) {
			r.Env = prod
			r.numbered = true
		}
		return
	}
}

// shortName returns the root's environment, followed by the distinguishing parts of its path and label.
func (r *Root) shortName() string {
	parts := []string{r.Env}
	for part := range strings.SplitSeq(r.Dir+"/"+r.label, "/") {
		if !container.MatchString(part) && !isEnvParent(part) {
			parts = append(parts, strings.Replace("-"+slug(part, 150)+"-", "-"+r.Env+"-", "-", 1))
		}
	}
	return cmp.Or(slug(strings.Join(parts, "-"), 150), slug(path.Base(r.Dir), 150), "infra")
}

// assignNames names the new roots. Roots that would share a name get their whole paths.
func (s *scanner) assignNames() {
	added, uses := s.result.added(), map[string]int{}
	for _, r := range added {
		if r.project != nil {
			r.Name = slug(r.project.name, 150)
		}
		r.Name = cmp.Or(r.Name, r.shortName())
		uses[r.Name]++
	}
	taken := s.existing.names()
	for _, r := range added {
		if uses[r.Name] > 1 || taken[r.Name] {
			r.Name = cmp.Or(slug(r.Env+"-"+r.Dir+"-"+r.label, 150), r.Name)
		}
		for base, n := r.Name, 2; taken[r.Name]; n++ {
			r.Name = base + "-" + strconv.Itoa(n)
		}
		taken[r.Name] = true
	}
	s.placeInEnvs()
}
