using Broker.Client;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class AccessTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    [Fact]
    public async Task A_protection_shows_in_the_dialog_of_a_deletion_until_it_is_lifted()
    {
        await CreateTopicAsync("guarded");
        await OpenAsync("/access/protections");
        await Button("Add protection").ClickAsync();
        await Field("Topic or queue").FillAsync("guarded");
        await Button("Add").ClickAsync();
        await Expect(Button("Lift guarded")).ToBeVisibleAsync();

        await OpenAsync("/topics/guarded");
        await Button("Delete topic").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("'guarded' is protected");
        await Button("Cancel").ClickAsync();

        await OpenAsync("/access/protections");
        await Button("Lift guarded").ClickAsync();
        await Field("Type its name to confirm").FillAsync("guarded");
        await Button("Lift").ClickAsync();
        await Expect(Main).ToContainTextAsync("No protections");
        await OpenAsync("/topics/guarded/configuration");
        await Button("Edit retention.ms").ClickAsync();
        await Field("Value").FillAsync("1000");
        await Expect(Dialog).ToContainTextAsync("records older than 1s are deleted");
    }

    [Fact]
    public async Task An_administrator_limits_a_new_user_to_a_prefix_and_the_user_lands_on_its_own_topics()
    {
        await using TestCluster cluster = await TestCluster.StartSecureAsync(new() { Brokers = 1 }, Token);
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await cluster.CreateTopicAsync("shop.orders", 3, Token);
        await cluster.CreateTopicAsync("payroll", 1, Token);
        await admin.Queues.CreateAsync("shop.mail", token: Token);
        foreach (string group in (string[])["shop.billing", "auditors"])
            await admin.Groups.ResetAsync(group, [new(new("shop.orders", 0), null, new(0))], Token);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/access");
        await SignInAsync("admin", cluster.Security!.Admin.Password!);
        await Button("Create user").ClickAsync();
        await Field("Name").FillAsync("shop");
        await Field("Password").FillAsync("pässword");
        await Field("Repeat the password").FillAsync("other");
        await Button("Save").ClickAsync();
        await Expect(Dialog).ToContainTextAsync("The passwords differ.");
        await Field("Repeat the password").FillAsync("pässword");
        await Button("Save").ClickAsync();
        await Expect(Button("Delete shop")).ToBeVisibleAsync();
        await ScreenshotAsync("users");

        await Link("ACLs").ClickAsync();
        foreach (string type in (string[])["Topic", "Group"])
        {
            await Button("Add ACLs").ClickAsync();
            await Field("Principal").FillAsync("Role:shoppers");
            await Field("Resource type").SelectOptionAsync(type);
            await Field("Resource name").FillAsync("shop.");
            await Field("Match").SelectOptionAsync("Prefixed");
            await Field("Read").CheckAsync();
            await Field("Delete").CheckAsync();
            await ScreenshotAsync("add-acls");
            await Button("Add").ClickAsync();
        }

        await Button("Add ACLs").ClickAsync();
        await Field("Principal").FillAsync("shop");
        await Field("Resource type").SelectOptionAsync("Role");
        await Field("Role").FillAsync("shoppers");
        await Button("Add").ClickAsync();
        await Expect(Rows).ToHaveCountAsync(5);
        await ScreenshotAsync("acls");
        await Button("Remove: Allow Role:shoppers Delete on Topic prefix shop.").ClickAsync();
        await Button("Remove").ClickAsync();
        await Expect(Rows).ToHaveCountAsync(4);
        Assert.Contains(AclBinding.RoleMember("shoppers", "shop"), await admin.Acls.ListAsync(new(), Token));
        await Link("Users").ClickAsync();
        await Rows.Filter(new() { Has = Button("Delete shop") }).GetByText("Show ACLs").ClickAsync();
        await Expect(Field("Search principals and resources")).ToHaveValueAsync("User:shop");
        await Expect(Rows).ToContainTextAsync(["Member of"]);

        await OpenAsync("/");
        await Button("Sign out").ClickAsync();
        await Expect(Field("User name")).ToBeVisibleAsync();
        List<string> denied = [];
        Page.Response += (_, response) => denied.AddRange(response.Status == 403 ? [response.Url] : []);
        await SignInAsync("shop", "pässword");
        await Expect(Rows.Locator("td:first-child a"))
            .ToHaveTextAsync(["shop.mail", "shop.mail.dlq", "shop.orders", "shop.billing", "shop.mail"]);
        await Expect(Field("Main").GetByRole(AriaRole.Link))
            .ToHaveTextAsync(["Overview", "Topics", "Groups", "Queues", "Exchanges", "Trace", "Schemas"]);
        await Expect(Page.GetByRole(AriaRole.Alert)).ToHaveCountAsync(0);
        await ScreenshotAsync("home");
        await Link("shop.orders").ClickAsync();
        await Expect(Button("Purge records")).ToBeDisabledAsync();
        await Link("Consumers").ClickAsync();
        await Link("shop.billing").ClickAsync();
        await Expect(Figure("Total lag")).ToHaveTextAsync("0");
        Assert.Empty(denied);

        await Button("Sign out").ClickAsync();
        await SignInAsync("admin", cluster.Security.Admin.Password!);
        await Link("Access").ClickAsync();
        await Button("Delete shop").ClickAsync();
        await Field("Type its name to confirm").FillAsync("shop");
        await Button("Delete").ClickAsync();
        await Expect(Button("Delete shop")).ToHaveCountAsync(0);
        Assert.DoesNotContain(await admin.Users.ListAsync(Token), each => each.User == "shop");
    }

    [Fact]
    public async Task Team_limits_are_added_edited_and_removed()
    {
        await OpenAsync("/access/teams");
        await Button("Add team").ClickAsync();
        await Field("Topic name prefix").FillAsync("crew.");
        await Field("Partitions").FillAsync("20");
        await Button("Save").ClickAsync();
        await Expect(Rows).ToContainTextAsync(["0 of 20"]);

        await Button("Edit crew.").ClickAsync();
        await Field("Stored bytes").FillAsync("0");
        await Button("Save").ClickAsync();
        await Expect(Rows).ToContainTextAsync(["At limit"]);
        await ScreenshotAsync("teams");
        await Expect(Rows).ToContainTextAsync(["0 of 20"]);

        await Button("Remove crew.").ClickAsync();
        await Button("Remove").ClickAsync();
        await Expect(Main).ToContainTextAsync("No teams");
    }

    [Fact]
    public async Task Quotas_are_added_edited_and_removed_without_an_authorizer()
    {
        await using var client = BrokerClient.Create(Fixture.ClientOptions);
        await OpenAsync("/access/acls");
        await Expect(Main).ToContainTextAsync("ACLs are not enabled");

        await Link("Quotas").ClickAsync();
        await Button("Add quota").ClickAsync();
        await Field("User").FillAsync("batch");
        await Field("Client id").FillAsync("*");
        await Field("Produced bytes per second").FillAsync("1000000");
        await ScreenshotAsync("add-quota");
        await Button("Save").ClickAsync();
        await Expect(Rows.Locator("td")).ToContainTextAsync(["batch", "Default", "1 MB/s"]);
        await ScreenshotAsync("quotas");

        await Button("Edit user batch, client <default>").ClickAsync();
        await Field("Produced bytes per second").FillAsync("");
        await Field("Percent of one thread").FillAsync("12.5");
        await Button("Save").ClickAsync();
        await Expect(Rows).ToContainTextAsync(["12.5 %"]);
        Assert.Equal(
            [new(new("batch", QuotaEntity.Default), ClientQuota.RequestPercentage, 12.5)],
            await client.Quotas.ListAsync(Token));

        await Button("Remove user batch, client <default>").ClickAsync();
        await Button("Remove").ClickAsync();
        await Expect(Main).ToContainTextAsync("No quotas");
    }
}
