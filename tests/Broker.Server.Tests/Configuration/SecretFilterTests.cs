using System.Text;
using Broker.Metadata;
using Broker.Server.Configuration;
using Xunit;

namespace Broker.Server.Tests.Configuration;

public sealed class SecretFilterTests
{
    private const string Secret = "hunter2hunter2hunter2";

    public static TheoryData<string> SecretSettings =>
    [
        .. Settings.All.Where(each => each.Type == TopicConfigType.Password).Select(each => $"{each.Key}={Secret}"),
        $"remote.storage.s3.access.key={Secret}",
        $"listener.name.c.ssl.key.password={Secret}",
        $"peer.secret=0123456789abcdef,{Secret}",
        "peer.secret.file=/secret",
        "sasl.bootstrap.password.file=/secret",
        $"remote.storage.azure.connection.string=AccountName=a;AccountKey={Secret}==;EndpointSuffix=b",
        $"sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_a=\"{Secret}\";",
        $"metrics.otlp.endpoint=https://user:{Secret}@localhost/v1",
        $"remote.storage.endpoint=https://localhost/?sv=1&sig={Secret}",
        $"sasl.oauthbearer.jwks.endpoint.url=https://{Secret}@localhost/keys",
    ];

    [Theory]
    [MemberData(nameof(SecretSettings))]
    public void A_configured_secret_appears_in_neither_configs_nor_other_text(string setting)
    {
        ConfigSummary summary = Summarize(setting);

        Assert.Contains("num.partitions=7", summary.Text);
        Assert.DoesNotContain("hunter", summary.Text + summary.Secrets.Redact($"The input '{Secret}' is invalid."));
    }

    [Theory]
    [InlineData($"peer.secrte={Secret}")]
    [InlineData(Secret)]
    public void A_misplaced_secret_is_left_out(string line) => Assert.DoesNotContain("hunter", Summarize(line).Text);

    [Fact]
    public void Secrets_of_the_environment_are_hidden() =>
        Assert.Equal("[hidden]", Summarize("").Secrets.Redact("from-the-environment"));

    [Theory]
    [InlineData("GET https://u:p@s/s@host/a failed", "GET https://[hidden]@host/a failed")]
    [InlineData("'https://host/a?X-Amz-Signature=1&b=2'", "'https://host/a?[hidden]'")]
    [InlineData("password=\"a b\\\" c\" next", "password=[hidden] next")]
    [InlineData("{\"client_secret\": \"a\"}", "{\"client_secret\": [hidden]}")]
    [InlineData("Authorization: Basic dXNlcjpwYXNz", "Authorization: Basic [hidden]")]
    [InlineData("bad eyJhbGc.eyJzdWI.c2ln", "bad [hidden]")]
    [InlineData("-----BEGIN EC PRIVATE KEY-----\nMIIE\n", "-----BEGIN EC PRIVATE KEY-----[hidden]")]
    [InlineData("at Log.Read(CancellationToken token)", "at Log.Read(CancellationToken token)")]
    public void Other_credentials_are_recognized_by_their_form(string text, string expected) =>
        Assert.Equal(expected, SecretFilter.Default.Redact(text));

    private static ConfigSummary Summarize(string line) => BrokerOptionsLoader.Summarize(
        "server.properties", $"num.partitions=7\n{line}\n", [new("AWS_SECRET_ACCESS_KEY", "from-the-environment")], [],
        _ => Encoding.UTF8.GetBytes(Secret + "\n"));
}
