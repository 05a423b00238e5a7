using Broker.Model;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Broker.Client.Tests;

public sealed class ClientOptionsTests
{
    [Theory]
    [InlineData("BootstrapServers=a:1, [::1]:2")]
    [InlineData("BootstrapServers:0=a:1;BootstrapServers:1=[::1]:2")]
    [InlineData("BootstrapServers:0=a:1;BootstrapServers:1:Host=::1;BootstrapServers:1:Port=2")]
    public void Client_options_bind_from_configuration(string servers)
    {
        ClientOptions options = Bind<ClientOptions>($"{servers};RequestTimeout=00:00:07");

        Assert.Equal([new HostAndPort("a", 1), new HostAndPort("::1", 2)], options.BootstrapServers);
        Assert.Equal(TimeSpan.FromSeconds(7), options.RequestTimeout);
    }

    [Fact]
    public void A_missing_or_malformed_address_is_an_error()
    {
        Assert.Throws<FormatException>(() => BrokerClient.Create(Bind<ClientOptions>("ClientId=a")));
        var error = Assert.Throws<InvalidOperationException>(() => Bind<ClientOptions>("BootstrapServers=host"));
        Assert.Contains("host:port", error.InnerException!.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Producer_and_consumer_options_bind_from_configuration()
    {
        Assert.Equal(
            new ProducerOptions { Acks = Acks.Leader, KeyHash = KeyHash.Crc32 },
            Bind<ProducerOptions>("Acks=leader;KeyHash=crc32"));
        Assert.Equal(
            new ConsumerOptions { GroupId = "g", OffsetReset = OffsetResetPolicy.Latest, AutoCommit = false },
            Bind<ConsumerOptions>("GroupId=g;OffsetReset=Latest;AutoCommit=false"));
    }

    [Theory]
    [InlineData("GroupId= ")]
    [InlineData("SessionTimeout=45000")]
    [InlineData("HeartbeatInterval=00:01:00")]
    [InlineData("Isolation=7")]
    [InlineData("MaxBatchRecords=0")]
    public void An_invalid_consumer_option_is_named(string setting) => Assert.Contains(
        setting.Split('=')[0],
        Assert.ThrowsAny<ArgumentException>(() => Bind<ConsumerOptions>(setting).Validated(NullLogger.Instance))
            .Message,
        StringComparison.Ordinal);

    private static T Bind<T>(string settings) =>
        new ConfigurationBuilder().AddCommandLine(settings.Split(';')).Build().Get<T>()!;
}
