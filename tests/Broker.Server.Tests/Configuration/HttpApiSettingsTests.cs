using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class HttpApiSettingsTests
{
    private const string Minimal = """
        {"broker.id": 1, "data.dir": "d", "listeners.c.bind": "a:9092", "metadata.voters": "2@b:9192",
         "sasl.oauthbearer.expected.audience": "b", "http.oidc.client.id": "console"}
        """;

    private const string Issuer = "--sasl.oauthbearer.expected.issuer=https://i";

    [Theory]
    [InlineData("set sasl.oauthbearer.expected.issuer", "--http.oidc.audience=b")]
    [InlineData("add OAUTHBEARER", Issuer, "--listener.security.protocol.map=c:SASL_PLAINTEXT")]
    [InlineData("scopes separated", Issuer, "--http.oidc.scope=,")]
    public void Single_sign_on_that_cannot_work_is_refused(string error, params string[] settings) =>
        Assert.Contains(error, Assert.Throws<ConfigurationException>(() => Load(settings)).Message);

    [Fact]
    public void Scopes_take_commas_and_the_secret_is_not_shown()
    {
        BrokerOptions options = Load(Issuer, "--http.oidc.scope=openid, roles", "--http.oidc.client.secret=hunter2");
        Assert.Equal(("openid roles", "hunter2"), (options.HttpApi.Oidc!.Scope, options.HttpApi.Oidc.ClientSecret));
        Assert.DoesNotContain("hunter2", $"{options} {string.Join(' ', options.Given.Values)}");
    }

    private static BrokerOptions Load(params string[] settings) =>
        BrokerOptionsLoader.Load("test", Minimal, [], settings);
}
