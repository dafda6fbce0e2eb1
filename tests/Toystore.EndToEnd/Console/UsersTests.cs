using Microsoft.Playwright;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Console;

/// <summary>Logging in, and the pages of users and of backups, in a real browser.</summary>
public sealed class UsersTests : RealProcessTests
{
    private const string Token = "the-token-of-this-cluster";

    [Fact]
    public async Task A_user_added_by_an_admin_sees_only_its_keys_and_is_logged_out_when_removed()
    {
        var cluster = NewCluster(
            new ClusterShape(1)
            {
                N = 1,
                Token = Token,
                Durability = "os",
            }
        );
        cluster[1].Variables = [$"TOYSTORE_BACKUP_TO={Root}/backups", "TOYSTORE_BACKUP_EVERY=0"];
        await cluster.StartAsync(Cancel);
        using var client = cluster[1].Connect();
        await client.PutAsync("shop:cart", new Value("bread"u8.ToArray()), cancellationToken: Cancel);
        await client.PutAsync("salaries", new Value("high"u8.ToArray()), cancellationToken: Cancel);
        Assert.True((await client.ChangeUsersAsync(new([new("ada", ["on", ">a long password", "+%admin"])]), Cancel)).Done);

        await using var browser = await Browser.StartAsync();
        var admin = await browser.OpenAsync(cluster[1].Http, "users");
        await admin.LogInAsync("ada", "a wrong password");
        await admin.SeesAsync("The name or the secret is wrong");
        await admin.TakePictureAsync("login");
        await admin.LogInAsync("ada", "a long password");
        await admin.Page.GetByLabel("Name", new() { Exact = true }).FillAsync("shop");
        await admin.Page.GetByLabel("Keys, like").FillAsync("shop:*");
        await admin.Button("Add").ClickAsync();
        var secret = await admin.Page.Locator(".secret").InnerTextAsync();
        await admin.Page.GetByLabel("Who").FillAsync("shop");
        await admin.Page.GetByLabel("Command").FillAsync("del");
        await admin.Page.GetByLabel("Key or channel").FillAsync("cart/1");
        await admin.Button("Ask").ClickAsync();
        await admin.SeesAsync("No, shop may not del cart/1");
        await admin.TakePictureAsync("users");
        await admin.FitsATelephoneAsync("users");
        await admin.GoToAsync("backups");
        await admin.Button("Back up now").ClickAsync();
        await admin.SeesAsync(admin.Page.GetByRole(AriaRole.Cell, new() { Name = "complete" }));
        await admin.TakePictureAsync("backups");
        await admin.FitsATelephoneAsync("backups");
        await admin.GoToAsync("users");

        var shop = await browser.OpenAsync(cluster[1].Http, "keys?view=list&key=shop:cart");
        await shop.LogInAsync("shop", secret);
        await shop.SeesAsync(shop.Page.GetByRole(AriaRole.Link, new() { Name = "shop:cart" }));
        await shop.SeesAsync(shop.Button("Read again"));
        await shop.TakePictureAsync("reader");
        foreach (
            var hidden in (ILocator[])
                [
                    shop.Page.GetByText("salaries"),
                    shop.Button("Delete"),
                    shop.Button("Save"),
                    shop.Page.GetByText("Users"),
                    shop.Page.GetByText("Backups"),
                ]
        )
        {
            Assert.Equal(0, await hidden.CountAsync());
        }

        await shop.GoToAsync("keys?key=salaries");
        await shop.SeesAsync("shop may not read the key");
        await shop.GoToAsync("cli");
        await shop.RunAsync("GET shop:cart", "\"bread\"");
        await shop.RunAsync("GET salaries", "NOPERM");
        await shop.GoToAsync("");
        await shop.SeesAsync("not counted for this user");

        await admin.Button("Remove shop").ClickAsync();
        await admin.Button("Remove").ClickAsync();
        await admin.SeesAsync("shop is removed.");
        await shop.SeesAsync("Log in to Toystore");
        await admin.Button("Log out").ClickAsync();
        await admin.SeesAsync("Log in to Toystore");
    }
}
