package live

import (
	"os/exec"
	"slices"
	"strings"
)

// builtScenario applies chosen objects of a user's repository itself, without Flux.
type builtScenario struct {
	*cluster
	guide   guide
	objects []object
}

func (c *cluster) newBuiltScenario(root string) builtScenario {
	v := builtScenario{cluster: c, guide: c.newGuide(root)}
	v.build()
	return v
}

func (v *builtScenario) build() {
	v.objects = parse(string(must(exec.Command(*plugin, "build", v.name, "--releases=never", "--repo", v.guide.root).Output())))
}

// shell runs commands, which can have the prompts of a page. No Flux runs.
func (v builtScenario) shell(parts ...string) {
	v.t.Helper()
	v.guide.run(v.t, strings.NewReplacer("\n$ flux ", "\n: ", "\n$ ", "\n").Replace("\n"+strings.Join(parts, "")))
}

func (v builtScenario) applyBuilt(isSelected func(object) bool) {
	items := slices.DeleteFunc(slices.Clone(v.objects), func(o object) bool { return !isSelected(o) })
	file := write(v.path("objects.json"), encode(object{"apiVersion": "v1", "kind": "List", "items": items}))
	must(v.run("kubectl", "apply", "--server-side", "--force-conflicts", "--filename="+file))
}
