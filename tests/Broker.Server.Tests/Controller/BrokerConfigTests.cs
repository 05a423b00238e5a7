using System.Collections.Immutable;
using Broker.Metadata;
using Broker.Model;
using Broker.Replication.Tests.Scheduling;
using Broker.Server.Controller;
using Xunit;

namespace Broker.Server.Tests.Controller;

/// <summary>Changes of brokers' configs, through any broker.</summary>
public sealed class BrokerConfigTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);
    private static readonly ImmutableArray<ConfigChange> Changes =
        [new("log.retention.ms", ConfigOperation.Set, "5")];

    [Theory]
    [InlineData(1, -1)]
    [InlineData(2, 3)]
    public void Whoever_was_asked_shows_the_change_and_replicas_are_looked_at_again(int asked, int broker) =>
        OneThread.Run(async () =>
    {
        ControllerBench bench = await StartAsync(FeatureLevel.Newest);
        MetadataWatch watch = bench.WatchOf(new BrokerId(asked));
        long before = watch.Topology;
        var wish = new BrokerConfigWish(new BrokerId(broker), false, Changes, null);
        Assert.Equal((ControllerFault.None, null), await AlterAsync(bench, asked, wish, validateOnly: true));
        Assert.Equal(before, watch.Topology);
        Assert.Equal((ControllerFault.None, null), await AlterAsync(bench, asked, wish));
        Assert.Equal("5", watch.Image.ConfigsOf(new BrokerId(broker))["log.retention.ms"]);
        Assert.NotEqual(before, watch.Topology);
    });

    private static async Task<ControllerBench> StartAsync(int level)
    {
        var bench = new ControllerBench(level);
        bench.Group.Lead(new BrokerId(1));
        await bench.RegisterAllAsync();
        return bench;
    }

    private static Task<(ControllerFault Fault, Refusal? Refusal)> AlterAsync(
        ControllerBench bench, int asked, BrokerConfigWish wish, bool validateOnly = false) =>
        bench.RunAsync(bench.ClientOf(new BrokerId(asked)).AlterBrokerConfigsAsync(
            wish, validateOnly, Patience, TestContext.Current.CancellationToken));
}
