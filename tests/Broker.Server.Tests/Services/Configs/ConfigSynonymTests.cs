using Broker.Metadata;
using Broker.Server.Configuration;
using Broker.Server.Services.Configs;
using Broker.Server.Tests.Network;
using Xunit;

namespace Broker.Server.Tests.Services.Configs;

public sealed class ConfigSynonymTests
{
    [Theory]
    [InlineData("http://otlp:secret@localhost:1/v1?api-key=secret", "http://[hidden]@localhost:1/v1?[hidden]")]
    [InlineData("http://localhost:1/v1", "http://localhost:1/v1")]
    public void The_credentials_in_a_URL_are_not_described(string url, string described)
    {
        const string Key = "metrics.otlp.endpoint";
        BrokerOptions options = TestOptions.With($"--{Key}={url}");

        ConfigEntry entry = BrokerConfigEntries.OfBroker(options, ClusterImage.Empty, 1).Single(e => e.Name == Key);

        Assert.Equal((described, described), (entry.Value, entry.Synonyms[0].Value));
    }
}
