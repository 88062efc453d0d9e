// Package plans has one package for each planner's format. Each converts a plan to the parts
// that package changeset composes, and does no I/O.
package plans
