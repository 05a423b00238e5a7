using Broker.Cli.Commands.Deploy;
using Broker.Client;
using Broker.Model;
using Broker.Workflows.Deployment.Restarting;
using Xunit;

namespace Broker.Cli.Tests.Deployment.Restarting;

public sealed class HostCommandTests
{
    [Theory]
    [InlineData("broker-1.example.com")]
    [InlineData("2001:db8::1")]
    public void Placeholders_are_replaced_within_their_words(string host) => Assert.Equal(
        ["ssh", $"ops@{host}", "restart broker@7"],
        new HostCommand(["ssh", "ops@{host}", "restart broker@{id}"]).For(On(host)));

    [Theory]
    [InlineData("-V")]
    [InlineData("a b")]
    [InlineData("a;b")]
    [InlineData("$(a)")]
    [InlineData("a\n")]
    [InlineData("{id}")]
    public void A_host_name_that_is_not_plain_text_reaches_no_command(string host)
    {
        Assert.Throws<UsageException>(() => new HostCommand(["ssh", "{host}"]).For(On(host)));
        Assert.Equal(["restart", "7"], new HostCommand(["restart", "{id}"]).For(On(host)));
    }

    [Fact]
    public void A_command_that_is_the_same_for_every_broker_is_refused()
    {
        Assert.Throws<UsageException>(() => new HostCommand([]));
        Assert.Throws<UsageException>(() => new HostCommand(["systemctl", "restart", "broker"]));
    }

    private static BrokerDescription On(string host) => new(new BrokerId(7), new HostAndPort(host, 9092), null);
}
