// Package simulation has only tests. They play histories of merges, approvals and failures in memory, through the real
// code of rootstate, lineage, story and mergestatus. A model stands in for git, the ledger and Terraform.
//
// A judge checks that nothing unapproved applies, that the state shown for each merge is true, and that following each
// next step ends in an apply. A failing history is shrunk and printed as steps. Store it in testdata, with a name that
// says what it found.
package simulation
