using System.Net.Http.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Broker.Client;
using Broker.Testing;
using Microsoft.Playwright;
using Xunit;

namespace Broker.Browser.Tests;

[Trait("Tier", "Full")]
public sealed class SingleSignOnTests(ConsoleFixture fixture) : ConsoleTest(fixture)
{
    private ILocator Alert => Page.GetByRole(AriaRole.Alert);

    [Fact]
    public async Task A_user_signs_in_returns_to_the_page_and_outlasts_its_first_token()
    {
        await using var provider = new MockProvider { Secret = "s3cret:+é", LifetimeSeconds = 8 };
        await using TestCluster cluster = await StartAsync(provider, "broker");
        await cluster.CreateTopicAsync("events", 1, Token);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/topics/events");
        await Expect(Button("Use single sign-on")).ToBeVisibleAsync();
        await ScreenshotAsync("sign-in-sso");
        await SignOnAsync("Allow");
        await Expect(Page.Locator(".sidebar")).ToContainTextAsync("User:dana");
        Assert.Equal($"{Address}#/topics/events", Page.Url);

        await Field("Start from").SelectOptionAsync("live");
        await Expect(Main).ToContainTextAsync("Waiting for records");
        int renewals = provider.Renewals;
        await UntilAsync(() => Task.FromResult(provider.Renewals >= renewals + 3));
        await using BrokerClient admin = await cluster.ConnectAsync(Token);
        await using Producer producer = admin.CreateProducer();
        await producer.SendAsync(new() { Topic = "events", Value = "later"u8.ToArray() }, Token);
        await Expect(Records).ToHaveTextAsync(["later"]);

        provider.RevokeSessions();
        await Expect(Main).ToContainTextAsync("Your credentials are no longer accepted");
        await SignOnAsync("Allow");
        await Button("Sign out").ClickAsync();
        await Button("Use single sign-on").ClickAsync();
        await Assertions.Expect(Page).ToHaveURLAsync(new Regex("prompt=login"));
    }

    [Fact]
    public async Task Each_failure_is_explained_and_signs_nobody_in()
    {
        await using var provider = new MockProvider { Audience = "another" };
        await using TestCluster cluster = await StartAsync(provider, "broker");
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/");
        foreach ((string choice, string error) in ((string, string)[])
            [("Deny", "access_denied"), ("Allow with another state", "did not start"), ("Allow", "audience")])
        {
            await SignOnAsync(choice);
            await Expect(Alert).ToContainTextAsync(error);
            Assert.Null(await Page.EvaluateAsync<string?>("sessionStorage.getItem('broker.authorization')"));
        }

        await ScreenshotAsync("sign-in-refused");
        await provider.StopAsync();
        string redirectUri = Address;
        await ExpectProblemAsync("token", new { refreshToken = "r" }, 502, "failed");
        await ExpectProblemAsync("token", new { code = "c", redirectUri }, 400, "incomplete");
        await ExpectProblemAsync("token", new { refreshToken = new string('x', 40_000) }, 413, "too large");
        await ExpectProblemAsync("start", new { redirect = redirectUri }, 400, "not a known field");
        foreach (string other in (string[])[$"{Issuer}/", $"{Address}?a=b", "javascript:1", "/"])
            await ExpectProblemAsync("start", new { redirectUri = other }, 400, "redirectUri");
    }

    [Fact]
    public async Task A_public_client_uses_the_ID_token_if_access_tokens_are_opaque()
    {
        await using var provider = new MockProvider { Audience = null };
        await using TestCluster cluster = await StartAsync(provider, MockProvider.ClientId);
        await using var server = await ServeAsync(cluster);

        await OpenAsync("/");
        await SignOnAsync("Allow");
        await Expect(Field("Health")).ToBeVisibleAsync();
        await ExpectProblemAsync(
            "token", new { code = "c", verifier = "v", redirectUri = Address }, 401, "invalid_grant");
    }

    private async Task<TestCluster> StartAsync(MockProvider provider, string audience)
    {
        await provider.StartAsync();
        Issuer = provider.Issuer;
        Dictionary<string, string> settings = new()
        {
            ["super.users"] = "User:admin;Role:ops",
            ["sasl.enabled.mechanisms"] = "SCRAM-SHA-256,SCRAM-SHA-512,OAUTHBEARER",
            ["sasl.oauthbearer.expected.issuer"] = Issuer,
            ["sasl.oauthbearer.expected.audience"] = audience,
            ["sasl.oauthbearer.roles.claim.name"] = "roles",
            ["sasl.oauthbearer.clock.skew.seconds"] = "0",
            ["http.oidc.client.id"] = MockProvider.ClientId,
            ["http.oidc.client.secret"] = provider.Secret ?? "",
        };
        return await TestCluster.StartSecureAsync(new() { Brokers = 1, Settings = settings }, Token);
    }

    private async Task SignOnAsync(string choice)
    {
        await Button("Use single sign-on").ClickAsync();
        await Link(choice).ClickAsync();
    }

    private async Task ExpectProblemAsync(string route, object body, int status, string text)
    {
        using var http = new HttpClient();
        using HttpResponseMessage response = await http.PostAsJsonAsync($"{Address}oidc/{route}", body, Token);
        JsonNode problem = JsonNode.Parse(await response.Content.ReadAsStringAsync(Token))!;
        Assert.Contains(text, $"{problem["detail"]}", StringComparison.Ordinal);
        Assert.Equal(status, (int)response.StatusCode);
    }
}
