using Broker.Client;
using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Tests.Node;
using Xunit;

namespace Broker.Server.Tests.Recovery;

/// <summary>A cluster that was recovered at the feature level of release 1.4.0, and is finalized later.</summary>
public sealed class FinalizedTransactionTests
{
    private const string Orders = "orders";

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Finalizing_aborts_nothing_and_the_next_recovery_does(bool restarts)
    {
        await using RecoveredBroker broker = await RecoveredBroker.StartAsync(FeatureLevel.ProducerIdEras - 1, Orders);
        WireProducer producer = await WireProducer.StartAsync(broker, "transfers");
        await broker.RecoverAsync();
        await producer.WriteAsync(Orders, "open at the upgrade");

        await using (BrokerClient client = await broker.Cluster.ConnectAsync(Token))
            await client.Features.RaiseAsync(FeatureLevel.ProducerIdEras, Token);
        await NodeCluster.UntilAsync(
            () => broker.Cluster.NewestImage!.Level == FeatureLevel.ProducerIdEras, "the level is raised");
        if (restarts)
            await broker.SaveAsync();

        Assert.Equal(ErrorCode.None, await producer.EndAsync(commit: true));
        await producer.WriteAsync(Orders, "open at the recovery");
        await broker.RecoverAsync();
        Assert.Equal(ErrorCode.UnknownProducerId, await producer.EndAsync(commit: true));
        Assert.Equal(["open at the upgrade"], await broker.ReadCommittedAsync(Orders));
    }
}
