package snippet

import "cmp"

// Env returns an item of x-bot.envs. If the file already has an environment of that name, the user adds the fields to it.
func Env(name string, fields ...Field) Value {
	return Object(append([]Field{Set("name", Text(name))}, fields...)...)
}

// Envs lists environments.
func Envs(envs ...Value) Field { return Set("x-bot.envs", List(envs...)) }

// EachEnv gives several environments the same fields.
func EachEnv(names []string, fields ...Field) Field {
	var envs []Value
	for _, name := range names {
		envs = append(envs, Env(name, fields...))
	}
	return Envs(envs...)
}

// On turns a setting on.
func On(path string) Field { return Set(path, Bool(true)) }

// Green declares the check that a commit must pass. branch may be empty.
func Green(branch string) Field {
	return Set("ci.green", Object(Set("branch", Text(cmp.Or(branch, "BRANCH"))), Set("phases.ci", Texts("CHECK_NAME")), Set("require", Texts("ci"))))
}

// NeedsGreen is the advice for a declaration without ci.green.
func NeedsGreen(file, branch string) string {
	return "without CI, set x-bot.greenOnMerge; otherwise " + In(file, Green(branch)).Add()
}

// Root declares a root. Its name may have dots.
func Root(name, dir string, fields ...Field) Field {
	return Set("terraform.roots", Object(Field{name, Object(append([]Field{Set("dir", Text(dir))}, fields...)...)}))
}

// PlainRoots returns the block that turns on terraform.plainRoots, which deploys roots without a component file.
func PlainRoots(file string) Block { return In(file, On("terraform.plainRoots")) }
