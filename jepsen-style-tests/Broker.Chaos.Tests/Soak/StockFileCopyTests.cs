using Broker.Chaos.Harness.Production;
using Broker.Chaos.Harness.Soak;
using Broker.Client;
using Xunit;

namespace Broker.Chaos.Tests.Soak;

[Trait("Tier", "Default")]
[Collection(nameof(ProductionCluster))]
public sealed class StockFileCopyTests
{
    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public Task A_record_that_is_not_from_the_file_fails_the_check()
    {
        Requires.Linux();
        return ProductionCluster.RunAsync(async profile =>
        {
            StockFileCopy copy = new(profile);
            await copy.PrepareAsync(Token);
            await using BrokerClient client = BrokerClient.Create(profile.Connection);
            await using Producer producer = client.CreateProducer();
            await producer.SendAsync(new() { Topic = StockFileCopy.Topic, Value = new byte[1024] }, Token);

            await copy.VerifyAsync(Token);

            Assert.Equal("offset 0 differs from the file at byte 0", Assert.Single(copy.Check.Details));
        }, Token);
    }
}
