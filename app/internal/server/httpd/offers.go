package httpd

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"

	"github.com/chant-bot/chant/app/internal/loop/commands"
	"github.com/chant-bot/chant/app/internal/server/pages"
	"github.com/chant-bot/chant/comments/command"
	"github.com/chant-bot/chant/engine/digest"
	"github.com/chant-bot/chant/engine/gate"
	"github.com/chant-bot/chant/engine/project"
	"github.com/chant-bot/chant/engine/report"
	"github.com/chant-bot/chant/sql/store"
)

// offered has the buttons that the viewer can use on one page. They post to URLs below path.
type offered struct {
	commands.Offers

	r    *http.Request
	repo store.Repo
	path string
}

// offerer asks the loop which buttons would work for the viewer.
type offerer struct {
	log        *slog.Logger
	readOffers func(ctx context.Context, repoKey string, about commands.Press) (commands.Offers, error)
}

// offers asks which buttons would work. If that fails, the page has none and says so.
func (h *offerer) offers(r *http.Request, frame *pages.Frame, repo store.Repo, path string, about commands.Press) offered {
	o, v := offered{r: r, repo: repo, path: path}, viewerOf(r)
	if h.readOffers == nil || !v.writes(repo.Key()) {
		return o
	}
	// Jobs share the clone, so closing a page must not kill git.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), listTimeout)
	defer cancel()
	about.Login = v.user.Login
	if offers, err := h.readOffers(ctx, repo.Key(), about); err != nil {
		h.log.Warn("cannot check a user's buttons", "path", r.URL.Path, "error", err)
		frame.Notice = "Some buttons may be missing, because chant could not check what you may do. Try again in a minute."
	} else {
		o.Offers = offers
	}
	return o
}

func (o offered) button(action, label string) pages.Button {
	return button(o.r, o.repo.Key(), o.path, action, label)
}

// gate adds the buttons that submit the gate's approve command, or says why the viewer has none. pullURL is where a
// review can be given.
func (o offered) gate(g *pages.Gate, pullURL string) {
	if !viewerOf(o.r).address(o.repo, g) {
		return
	}
	lines := command.Parse(g.Approve, "").Commands
	if len(lines) != 1 || g.Shut != "" || g.SignFlags != "" || lines[0].Digest.String() != g.Digest {
		return
	}
	i := slices.IndexFunc(o.Gates, func(offer commands.GateOffer) bool {
		now, shown := offer.Line, lines[0]
		return now.Op == shown.Op && now.Gate == shown.Gate && now.Digest.String() == g.Digest && cmp.Or(shown.Sources, now.Sources) == now.Sources
	})
	if i < 0 {
		return
	}
	offer, words := o.Gates[i], wording(o.repo.Instance)
	g.Sources, g.Needs = lines[0].Sources, words.needs(offer.Missing)
	for i, n := range g.Needs {
		if slices.Contains(offer.Waivable, n.Finding) && !offer.Missing[i].Final() {
			g.Needs[i].Waive = o.button(actionWaive, "Waive")
		}
	}
	g.Instead = words.insteadOfApproval(offer)
	if g.Instead == "" {
		g.Button = o.button(actionApprove, "Approve this plan")
	} else if offer.Refusal.Code == gate.CodeNoReview && pullURL != "" {
		g.Review = pages.Link{Text: "Approve the pull request", URL: pullURL}
	}
}

// byReview reports whether an approving review has the same effect as an approve command.
func (o offered) byReview(line report.Line) bool {
	return slices.ContainsFunc(o.Gates, func(g commands.GateOffer) bool {
		return g.ByReview && g.Line.Op == line.Op && g.Line.Gate == line.Gate && digest.Same(g.Line.Digest, line.Digest)
	})
}

// insteadOfApproval says why a person gets no button to approve, or returns "".
func (w wording) insteadOfApproval(o commands.GateOffer) string {
	_, _, ofPull := project.PullOf(o.Line.Op)
	switch code := o.Refusal.Code; {
	case o.Given:
		return "You have approved this plan."
	case code == gate.CodeNoReview && !ofPull: // a merged pull request cannot be reviewed
		return "This gate counts only people who approved the pull request before its merge."
	case code == gate.CodeNoReview && o.ByReview:
		return "Your approving review there also approves this plan."
	case code == gate.CodeNoReview:
		return "This gate needs your approving review first. Then approve the plan here."
	case code == gate.CodeAuthor:
		return "You wrote part of this change, so someone else must approve it."
	case code == gate.CodeNotListed && len(o.Refusal.Names) > 0:
		return "You are not an approver here. Ask " + strings.Join(w.names(o.Refusal.Names), " or ") + "."
	case code != "":
		return "You cannot approve this plan: " + strings.TrimSuffix(w.text(o.Refusal.Message), ".") + "."
	}
	return ""
}

func (w wording) needs(missing []gate.Need) (needs []pages.Need) {
	for _, n := range missing {
		who := cmp.Or(strings.Join(w.names(n.Owners), " or "), "an approver")
		if n.Count > 1 {
			who = fmt.Sprintf("%d of %s", n.Count, cmp.Or(strings.Join(w.names(n.Owners), ", "), "the approvers"))
		}
		if n.NotBy != "" {
			who += " who did not write " + n.NotBy
		}
		if len(n.Given) > 0 {
			who += " (so far " + strings.Join(w.names(n.Given), ", ") + ")"
		}
		if n.Final() {
			who = ""
		}
		needs = append(needs, pages.Need{Member: n.Member, Rule: n.Rule, Who: who, Finding: n.Finding, Denied: n.Denied, Message: n.Message})
	}
	return needs
}
