// Package project parses and checks what a repository declares: its workspace file, components, Terraform roots and
// approval settings. It works on decoded nodes that know their file and line, which drivers/declare makes from JSON and
// YAML. It does no I/O. It refuses what it does not know, and reports a setting that this version cannot enforce.
//
// It uses these terms:
//
//   - The declaration is chant.workspace.json. A workspace project, called a member in that file, is a directory that
//     is planned and approved separately.
//   - A root is a Terraform root module with its own state. A root rule is a pattern that declares many.
//   - A component is a list of steps that deploy together. A plain root has an implied component with one step.
//   - A member of a plan is one root or step in it.
//   - A gate is a point where a run waits for an approval. Its op names the pull request, commit or workflow.
//   - An owner rule names who must also approve certain changes. A policy is a program that can deny a plan. The type
//     [Rule] is either. Central rules are set by the server.
//   - A green commit has passed its required checks.
package project
