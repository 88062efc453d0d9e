//go:build soak

package soundness_test

import "testing"

func TestEachComponentGateIsApprovedByItsOwnComment(t *testing.T) {
	t.Parallel()
	w := newWorld(t, project{roots: []root{{name: "net", tf: plain("one")}, {name: "app", tf: plain("one")}, {name: "web", tf: plain("one")}}}, settings{})
	w.start()
	files := tf("net", plain("two"))
	for _, name := range []string{"app", "web"} {
		files["roots/"+name+"/main.tf"] = plain("two")
		files[name+".component.json"] = w.json(object{"name": name, "dependsOn": []string{}, "deploy": []object{
			{"phase": "Apply", "steps": []object{{"kind": "gate", "gate": "go"}, {"kind": "terraform-apply", "root": name}}},
		}})
	}
	pr := w.propose("two", files)
	w.approved(pr)
	merge := w.merged(pr, "merge")
	w.green(merge)
	for _, name := range []string{"app", "web"} {
		w.awaitRound(pr, name+".go")
		w.holds("net", "two")
		w.holds(name, "")
		w.approveRound(pr, merge, name+".go")
	}
	w.awaitStatus(pr.Head(), "chant/apply", "success", "applied")
	w.holds("app", "two")
	w.holds("web", "two")
}
