package clients

import (
	"os"
	"testing"

	"github.com/digitalocean/godo"
)

func body[T any](value T, _ *godo.Response, err error) T {
	return must(value, err)
}

func TestDigitalOcean(t *testing.T) {
	ctx, client := t.Context(), godo.NewFromToken(os.Getenv("DIGITALOCEAN_TOKEN"))
	equal(t, godo.SetBaseURL(os.Getenv("DIGITALOCEAN_API_URL"))(client), nil)
	equal(t, body(client.Account.Get(ctx)).Team.Name, "Sandbox")

	droplets, page, err := client.Droplets.List(ctx, &godo.ListOptions{PerPage: 1})
	droplet := must(droplets, err)[0]
	equal(t, page.Meta.Total, 2)
	equal(t, page.Links.IsLastPage(), false)
	equal(t, must(droplet.PrivateIPv4())[:4], "127.")
	equal(t, body(client.Images.GetByID(ctx, droplet.Image.ID)).Status, "available")
	equal(t, body(client.LoadBalancers.List(ctx, nil))[0].VPCUUID, droplet.VPCUUID)
	equal(t, len(body(client.Firewalls.List(ctx, nil))) > 0, true)
	equal(t, body(client.Sizes.List(ctx, nil))[0].Vcpus, 2)

	vpc := body(client.VPCs.Create(ctx, &godo.VPCCreateRequest{Name: "godo", RegionSlug: "nyc1"}))
	must(client.VPCs.Delete(ctx, vpc.ID))
	_, err = client.VPCs.Delete(ctx, droplet.VPCUUID)
	equal(t, err.(*godo.ErrorResponse).Response.StatusCode, 403)
}
